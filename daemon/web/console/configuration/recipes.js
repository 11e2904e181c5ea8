/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Recipes: the configurations of doc/recipes, with fields in the place of the examples.
 *
 * A field is [name, kind, label, the recipe's value, help]. The kind "id" is the ID of a new
 * object. write() gets the values and returns the statements.
 *
 * Invariant: with the values of its recipe, a template gives the configuration of the recipe. */

import {quote} from "./crm.js";

/* Quotes each value of a template literal. A line that starts with a space continues a statement. */
const crm = (texts, ...values) => texts.reduce((all, text, i) => all + quote(values[i - 1]) + text)
  .replace(/^\n/, "").replace(/\n +/g, " \\\n\t").replace(/\n?$/, "\n");

const prefer = (id, node) => node ? crm`location ${`${id}-on-${node}`} ${id} 50: ${node}` : "";
const frontPage = ip => ip.includes(":") ? `http://[${ip}]/` : `http://${ip}/`;

const address = example => ["address", "address", "Virtual IP address", example, "An unused address in the subnet of the nodes."];
const NETMASK = ["netmask", "number", "Prefix length", "24"];
const NODE = ["node", "node", "Preferred node", "node1", "The service starts there, but does not move back after a failover."];

/* Recipes that also change the nodes, and so use another form instead of a template. */
export const FORMS = {
  "postgresql": {
    title: "PostgreSQL",
    summary: "A running database gets synchronous standbys and a virtual IP address. Enter postgresql as the unit.",
    path: "protect",
  },
  "web-mariadb": {
    title: "Web application with MariaDB",
    summary: "A web server and its database fail over with their files. First follow the manual: recipes/web-mariadb.md.",
    path: "protect",
  },
  "nfs-drbd": {
    title: "NFS server on DRBD",
    summary: "Two nodes serve one NFS export from a mirrored disk. First follow the manual: recipes/nfs-drbd.md.",
    path: "protect",
  },
  "container": {
    title: "Container with a volume",
    summary: "A podman container fails over with its volume. First run it as a unit, as in the manual: recipes/container.md.",
    path: "protect",
  },
};

export const RECIPES = {
  "nginx": {
    title: "Virtual IP with nginx",
    summary: "nginx runs on one node at a time, behind an address that moves with it.",
    prepare: [
      "Install nginx and curl, and run: systemctl disable --now nginx",
      "Deploy the same nginx configuration and content to every node.",
      "Let nginx serve its status page (stub_status) at the status URL.",
    ],
    fields: [
      ["group", "id", "Service name", "site"], address("192.0.2.10"), NETMASK, NODE,
      ["config", "text", "nginx configuration file", "/etc/nginx/nginx.conf"],
      ["status", "text", "Status URL", "http://127.0.0.1:8080/nginx_status", "The monitor fetches this page."],
      ["ip", "id", "ID of the address", "ip"], ["server", "id", "ID of the web server", "nginx"],
    ],
    write: v => crm`
primitive ${v.ip} ocf:muster:ip params ip=${v.address} cidr_netmask=${v.netmask}
  op monitor interval=10s
primitive ${v.server} ocf:heartbeat:nginx
  params configfile=${v.config} status10url=${v.status}
  op monitor interval=10s timeout=30s OCF_CHECK_LEVEL=10
  meta migration-threshold=3 failure-timeout=10min
group ${v.group} ${v.ip} ${v.server} meta resource-stickiness=100` + prefer(v.group, v.node),
  },
  "haproxy": {
    title: "Active/active web tier behind HAProxy",
    summary: "nginx runs on all nodes. HAProxy runs on one, behind a virtual IP address, and balances the requests.",
    prepare: [
      "Install nginx and haproxy, and run: systemctl disable --now nginx haproxy",
      "Let nginx listen on port 8080, because HAProxy takes port 80.",
      "In haproxy.cfg, bind the virtual IP address, and list every node as a server with an HTTP check.",
    ],
    fields: [
      ["group", "id", "Service name", "balancer"], address("192.0.2.10"), NODE,
      ["clone", "id", "ID of the clone of web servers", "web"],
      ["server", "id", "ID of the web server", "nginx"],
      ["ip", "id", "ID of the address", "ip"], ["proxy", "id", "ID of HAProxy", "haproxy"],
    ],
    write: v => crm`
primitive ${v.server} systemd:nginx op monitor interval=10s meta health-check=http://127.0.0.1:8080/
clone ${v.clone} ${v.server}
primitive ${v.ip} ocf:muster:ip params ip=${v.address} op monitor interval=10s
primitive ${v.proxy} systemd:haproxy op monitor interval=10s meta health-check=${frontPage(v.address)}
group ${v.group} ${v.ip} ${v.proxy} meta resource-stickiness=100` + prefer(v.group, v.node),
  },
  "virtual-machines": {
    title: "Virtual machines",
    summary: "Each libvirt guest is a resource that moves by live migration and restarts when its hypervisor fails.",
    prepare: [
      "Install libvirt, disable libvirt-guests, and let resource-agents-deps.target want libvirtd.service.",
      "Mount the shared storage on every node, and let root log in to the other nodes with an SSH key.",
      "Write a libvirt XML file NAME.xml for each guest. Do not define or autostart the guests.",
      "Declare the capacity of each node: muster node utilization NODE set cpu N, and likewise hv_memory. " +
        "A guest that fits on no node stays stopped.",
    ],
    fields: [
      ["guests", "ids", "Guests", "vm1 vm2", "Their names, separated by spaces."],
      ["directory", "text", "Directory of the XML files", "/srv/images"],
      ["cpu", "number", "Processors per guest", "1"], ["memory", "number", "Memory per guest, in MiB", "64"],
      ["template", "id", "ID of the resource template", "guest"],
    ],
    write: v => crm`
property placement-strategy=balanced migration-limit=2
rsc_template ${v.template} ocf:heartbeat:VirtualDomain
  params hypervisor=qemu:///system migration_transport=ssh
  autoset_utilization_cpu=false autoset_utilization_host_memory=false
  autoset_utilization_hv_memory=false
  op start timeout=120s op stop timeout=180s op monitor interval=30s timeout=60s
  op migrate_to timeout=300s op migrate_from timeout=60s
  meta allow-migrate=true resource-stickiness=100` + v.guests.split(/\s+/).map(guest => crm`
primitive ${guest} @${v.template} params config=${`${v.directory}/${guest}.xml`}
  utilization cpu=${v.cpu} hv_memory=${v.memory}`).join(""),
  },
  "bundles": {
    title: "Containers as a bundle",
    summary: "Replicas of an nginx container run behind a virtual IP address. The cluster also monitors the service inside.",
    prepare: [
      "Install podman and resource-agents.",
      "Build an image with nginx, resource-agents and muster-remote, and copy it to every node.",
      "Create the content directory on every node.",
    ],
    fields: [
      ["bundle", "id", "Service name", "web"], address("192.0.2.10"), NETMASK, NODE,
      ["image", "text", "Image", "localhost/web"], ["replicas", "number", "Replicas", "3", "At most one runs on each node."],
      ["content", "text", "Content directory", "/srv/web"],
      ["port", "number", "Control port", "3122", "Each bundle needs its own."],
      ["server", "id", "ID of the web server", "nginx"], ["ip", "id", "ID of the address", "ip"],
    ],
    write: v => crm`
primitive ${v.server} ocf:heartbeat:nginx params configfile=/etc/nginx/nginx.conf
  op monitor interval=10s
bundle ${v.bundle} podman image=${v.image} replicas=${v.replicas}
  network control-port=${v.port} port-mapping port=80
  storage storage-mapping source-dir=${v.content} target-dir=/var/www/html options=ro
  primitive ${v.server}
primitive ${v.ip} ocf:muster:ip params ip=${v.address} cidr_netmask=${v.netmask}
  op monitor interval=10s meta resource-stickiness=100
colocation ${v.ip}-with-${v.bundle} inf: ${v.ip} ${v.bundle}` + prefer(v.ip, v.node),
  },
};
