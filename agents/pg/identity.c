/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The name and the password with which a standby connects to the primary.
 *
 * The primary accepts an acknowledgement from any server that uses a standby's name, and every
 * backup contains primary_conninfo. That setting therefore only refers to a libpq service, which is
 * defined in the environment of the server that the agent has started, and for no copy of it. */

#include <stdlib.h>
#include <unistd.h>

#include "agents/pg/agent.h"
#include "base/value.h"

#define SERVICE "muster_standby_only"
#define SERVICE_FILE "pg_service.conf"

bool
mu_pg_identity_write_password(struct mu_pg_agent *agent)
{
    /* The backups of a standby of release 0.4 refer to this file. */
    (void)unlink(mu_pg_make_path(agent, agent->run_directory, "pgpass"));
    return mu_pg_write_file(
        agent, agent->run_directory, MU_PG_PASSWORD_FILE,
        mu_text_make(agent->arena, "*:*:*:" MU_PG_ROLE ":%s\n",
                     mu_pg_syntax_escape(agent->arena, agent->params.password, ":")));
}

/* The file hides the user's own, which subscriptions and foreign servers can need. */
bool
mu_pg_identity_write_service(struct mu_pg_agent *agent)
{
    const struct mu_errbuf error = agent->error;
    const char *path = getenv("PGSERVICEFILE");
    const char *own = path ? mu_pg_read_file(agent, "", path)
                           : mu_pg_read_file(agent, getenv("HOME"), "." SERVICE_FILE);
    const char *before = mu_pg_read_file(agent, agent->run_directory, SERVICE_FILE);
    const char *text =
        mu_text_make(agent->arena,
                     "[" SERVICE "]\napplication_name=%s\npassfile=%s/" MU_PG_PASSWORD_FILE
                     "\n[" SERVICE "_end]\n%s",
                     agent->node, agent->run_directory, own ? own : "");

    agent->error = error;
    return mu_text_equal_or_null(before, text) ||
           mu_pg_write_file(agent, agent->run_directory, SERVICE_FILE, text);
}

pid_t
mu_pg_identity_launch(struct mu_pg_agent *agent, struct mu_spawn spawn)
{
    char *variables[] = {
        mu_text_make(agent->arena, "PGSERVICEFILE=%s/" SERVICE_FILE, agent->run_directory), NULL};
    pid_t pid;

    spawn.envp = mu_spawn_environment(agent->arena, variables);
    pid = mu_spawn_start(&spawn, NULL);
    (void)mu_pg_write_file(agent, agent->run_directory, "started",
                           mu_text_make(agent->arena, "%d", (int)pid));
    return pid;
}

bool
mu_pg_identity_has_service(struct mu_pg_agent *agent)
{
    return agent->postmaster.pid == 0 ||
           agent->postmaster.pid ==
               mu_value_number(mu_pg_read_file(agent, agent->run_directory, "started"), 0);
}

/* A server that was started by hand or by release 0.4 must stream too. Its path to the password
 * leads through its own process, so a copy cannot take its place once it has stopped. */
const char *
mu_pg_identity_format(struct mu_pg_agent *agent)
{
    return mu_pg_identity_has_service(agent)
               ? "service=" SERVICE
               : mu_text_make(agent->arena,
                              "application_name=%s passfile=/proc/%d/root%s/" MU_PG_PASSWORD_FILE,
                              agent->node, (int)agent->postmaster.pid, agent->run_directory);
}
