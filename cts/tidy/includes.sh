#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Fails when a file includes a header of a layer that it may not depend on.
#
# usage: includes.sh; srcdir as make sets it.

set -eu
cd "${srcdir:-$(dirname -- "$0")/../..}"
status=0

complain() {
    echo "$1" >&2
    status=1
}

for directory in lib/*/; do
    layer=$(basename "$directory")
    case $layer in
    sys | client) continue ;;
    base) known='base' ;;
    doc) known='base doc' ;;
    wire) known='base wire' ;;
    guard) known='base wire guard' ;;
    load) known='base wire load' ;;
    zone) known='zone' ;;
    model) known='base doc zone model' ;;
    ring) known='base model ring' ;;
    health) known='base model health' ;;
    cib) known='base doc model cib' ;;
    acl) known='base doc model cib acl' ;;
    adopt) known='base doc model cib adopt' ;;
    sched) known='base model cib sched' ;;
    explain) known='base model sched explain' ;;
    whatif) known='base wire guard model cib ring sched explain whatif' ;;
    crm) known='base load wire guard doc model zone cib acl ring job crm' ;;
    job) known='base load wire model zone job' ;;
    remote) known='base load wire model ring job remote' ;;
    replica) known='base load guard doc wire model cib acl ring health sched job replica' ;;
    procedure) known='base load wire model acl health sched explain whatif crm job replica procedure' ;;
    review) known='base load wire guard doc model sched explain whatif job crm replica procedure review' ;;
    drill) known='base model sched explain replica drill' ;;
    alert) known='base guard doc wire model replica alert' ;;
    node) known='base load guard doc wire model zone ring health sched job remote replica node' ;;
    show) known='base load guard doc wire model cib acl health sched explain whatif job replica procedure alert node show' ;;
    recording) known='base doc wire model explain job replica node show recording' ;;
    api) known='base load guard doc wire model acl job remote replica procedure review node show recording api' ;;
    *)
        complain "lib/$layer: has no include rule; add one to $0"
        continue
        ;;
    esac
    for file in $(find "lib/$layer" -name '*.[ch]' -o -name '*.def' | sort); do
        # shellcheck disable=SC2013  # names of headers hold no blanks
        for include in $(sed -n 's/^# *include *\([<"][^>"]*\).*/\1/p' "$file"); do
            name=${include#?}
            [ "$name" != base/field.h ] || include='<jansson.h'
            case $include in
            \"config.h) ;; # Constants from configure, such as the version.
            \"*)
                case " $known " in
                *" ${name%%/*} "*) ;;
                *) complain "$file: lib/$layer may not include \"$name\"" ;;
                esac
                ;;
            \<libxml/*)
                [ "$layer" = doc ] ||
                    complain "$file: only lib/doc may include <$name>"
                ;;
            \<assert.h | \<errno.h | \<stdalign.h | \<stdarg.h | \<stdbool.h) ;;
            \<stddef.h | \<stdint.h | \<stdlib.h | \<string.h | \<limits.h) ;;
            \<inttypes.h) ;;
            \<stdio.h)
                # The one place that formats, and the last words before abort.
                [ "$layer" = base ] ||
                    complain "$file: lib/$layer may not include <$name>"
                ;;
            \<jansson.h)
                [ "$layer" = show ] || [ "$layer" = api ] || [ "$layer" = drill ] ||
                    [ "$layer" = recording ] || [ "$file" = lib/base/field.h ] ||
                    complain "$file: lib/$layer may not include <$name>"
                ;;
            \<arpa/inet.h)
                [ "$file" = lib/base/ip.c ] ||
                    complain "$file: lib/$layer may not include <$name>"
                ;;
            \<sys/mman.h)
                [ "$file" = lib/base/arena.c ] ||
                    complain "$file: lib/$layer may not include <$name>"
                ;;
            \<regex.h)
                [ "$layer" = model ] ||
                    complain "$file: lib/$layer may not include <$name>"
                ;;
            *) complain "$file: lib/$layer may not include <$name>" ;;
            esac
        done
    done
done

# Neither the system layers nor anything outside the daemon can depend on the daemon, and
# the system layers and the executor do not know the cluster's protocol.
forbid() {
    pattern=$1
    shift
    if grep -rnE --include='*.[ch]' --include='*.def' "^# *include *\"($pattern)/" "$@" >&2; then
        complain "$*: may not include from $pattern"
    fi
}
forbid daemon lib tools agents
if grep -rnE --include='*.[ch]' '^# *include *"daemon/' daemon/web | grep -v '"daemon/web/' >&2; then
    complain "daemon/web: is a client, and may include only its own headers from daemon"
fi
forbid tools lib daemon agents
forbid 'replica|node|show|recording' lib/sys lib/client daemon/exec daemon/web
forbid 'sys|client' agents/pg/core
forbid agents/pg/setup agents/pg/*.[ch] agents/pg/core
if grep -rnE '^# *include *"agents/pg/[a-z_]*\.h' agents/pg/core >&2 ||
    grep -rnF '"agents/pg/agent.h"' agents/pg/setup >&2; then
    complain "agents/pg: neither core nor setup may depend on the agent"
fi
exit $status
