/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Peers: the addresses of the same view on the other members. Pure functions.
 *
 * A peer is addressed in the way in which the browser has reached this node. */

import {isRemote} from "./status.js";

const isAddress = host => /^[\d.]+$|:/.test(host);

/* Returns the hosts to try for a member, the likeliest first. */
function hostsOf(cluster, name, host) {
  const addressesOf = node => cluster.votes?.nodes.find(one => one.name === node)?.addresses ?? [];
  const [label, ...domain] = host.split(".");
  const local = cluster.local?.toLowerCase() ?? "";
  const addresses = addressesOf(name);
  const onSameLink = addresses[addressesOf(cluster.local).findIndex(one => one.toLowerCase() === host)];
  if (onSameLink) return [onSameLink];
  if (host === local) return [name];
  if (isAddress(host)) return [addresses[0], name];
  if (label === local.split(".")[0]) return [[name.split(".")[0], ...domain].join(".")];
  /* An alias, or the name of a virtual IP address. */
  return [name.includes(".") ? name : [name, ...domain].join("."), addresses[0]];
}

/* Returns [{name, urls}]. 'here' is the address of the page. */
export function peersOf({cluster, nodes}, here) {
  const own = new URL(here);
  const urlOf = host => Object.assign(new URL(here), {hostname: host.includes(":") ? `[${host}]` : host});
  return nodes.filter(node => !isRemote(node) && node.name !== cluster.local).map(({name}) => ({
    name,
    /* A URL ignores a host name that is not valid. */
    urls: [...new Set(hostsOf(cluster, name, own.hostname.replace(/^\[|\]$/g, "")))].filter(host => host)
      .map(urlOf).filter(url => url.host !== own.host),
  })).filter(peer => peer.urls.length);
}
