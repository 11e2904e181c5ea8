/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCRIPT_REMOTE_H
#define MU_SCRIPT_REMOTE_H

/* Script remote: the commands of a script that concern remote, guest and bundle nodes.
 *
 *   remotes N                adds the machines of mu_sim_remote_init_calm()
 *   remote NAME off|on       the machine loses or gets power
 *   remote NAME cut|heal     no member can reach the machine; all can
 *   remote NAME only NODE    only that member can reach it
 *   remote NAME break        its connections are reset
 *   remote NAME fence        a client of n1 asks for its fencing
 *   remote NAME slow         a stop takes 90 s there
 *   remote NAME stuck|ok     every stop fails there; it succeeds again
 *   remote-fencing fails     the fence device fails for these machines from now on
 *   plant SERVICE MACHINE    the service runs there, unknown to the cluster
 *   attribute NODE NAME VALUE...
 *                            sets a transient attribute of a member
 *   fence-remote NODE NAME   a client of the member asks for the fencing of that node
 *   refresh-remote NODE SERVICE NAME
 *                            it asks for a refresh of the service on that node
 *   terminate NODE NAME [VALUE]  it does so with the attribute "terminate"
 *   force NODE               "muster cluster force-start"
 *   crowd NODE COUNT         asks for a configuration with so many connections and one service
 *   changed                  shows whether n1 has reported a change since the last "changed"
 *   machines                 shows each machine's state in the cluster, and what it really runs */

#include <stdbool.h>
#include <stdio.h>

struct mu_sim;
struct mu_state;

/* Performs a command that makes something happen. Returns false if 'words' are none. */
bool mu_script_remote_act(struct mu_sim *sim, char *const *words, unsigned count);

/* Performs "machines". 'state' is that of any member, or null. */
void mu_script_remote_show(const struct mu_sim *sim, const struct mu_state *state, FILE *out);

/* Returns whether a line of the trace is about such a machine, and worth comparing. */
bool mu_script_remote_is_shown(const char *text);

#endif /* MU_SCRIPT_REMOTE_H */
