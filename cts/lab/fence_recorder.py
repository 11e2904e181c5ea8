# SPDX-License-Identifier: GPL-2.0-or-later
"""A fence agent and a Linux-HA plugin that record their calls in LOG, and switch nothing."""

from lab import Lab

LOG = "/var/log/fence-recorder"
AGENT = f"""#!/bin/sh
action=$2
[ $# != 0 ] || while IFS='=' read -r name value; do
    case $name in action | plug | label | mode | hosts | passwd) export "$name=$value" ;; esac
done
case $action in
metadata)
    echo '<resource-agent name="fence_recorder"><parameters>'
    printf '<parameter name="%s"><content type="string"/></parameter>' plug label mode hosts passwd
    echo '</parameters><actions>'
    printf '<action name="%s"/>' on off reboot status list monitor metadata validate-all
    echo '</actions></resource-agent>'
    ;;
list) printf '%s,\\n' $hosts ;;
status) case " $hosts " in *" $plug "*) ;; *) exit 1 ;; esac ;;
on | off | reboot)
    echo $(date +%s%N) $label $action $plug $passwd >>{LOG}
    [ "$mode" != "hang-$action" ] || sleep 1000
    [ "$mode" != fail ]
    ;;
validate-all) [ "$mode" != fail ] ;;
esac
"""
# Like external/ipmi, it does not check the target.
PLUGIN = f"""#!/bin/sh
case $1 in
gethosts) echo "$hosts" ;;
getconfignames) echo hosts ;;
getinfo-xml)
    echo '<parameters>'
    printf '<parameter name="%s"><content type="string"/></parameter>' port label mode hosts passwd
    echo '</parameters>'
    ;;
getinfo-*) echo recorder ;;
on | off | reset)
    echo $(date +%s%N) $label $1 $2 $passwd >>{LOG}
    [ "$mode" != hang ] || sleep 1000
    [ "$mode" != fail ] || {{ ha_log.sh err "the outlet is stuck"; exit 1; }}
    ;;
esac
"""


def install(lab: Lab) -> None:
    for node in lab.nodes:
        for path, text in (("/usr/sbin/fence_recorder", AGENT),
                           ("/usr/lib/stonith/plugins/external/recorder", PLUGIN)):
            lab.run(node, "install", "-D", "/dev/stdin", path, text=text)


def read_calls(lab: Lab) -> list[str]:
    """The power actions of all nodes in their order: label, action, target and password."""
    lines = "".join(lab.log(node, "fence-recorder") for node in lab.nodes).splitlines()
    return [line.split(" ", 1)[1] for line in sorted(lines)]
