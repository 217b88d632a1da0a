// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** @file The tables that several views show. */
import { html } from '../lib/preact.js';
import { Age } from '../lib/time.js';
import { NodeLink, Prose, SiteLink, Table, TunnelLink } from './common.js';
import { Counts, NodeAge, Status, TUNNEL_STATES, TunnelStatus } from './status.js';

export function NodeTable({ nodes }) {
  return html`<${Table} label="Nodes" rows=${nodes} rowKey=${(node) => node.name} empty="No nodes match" columns=${{
    Node: (node) => html`<${NodeLink} name=${node.name} />`,
    State: (node) => html`<span class="counts">
      <${Status} state=${node.state} />${node.partition != null && html`<${Status} state="partitioned" />`}
    </span>`,
    Age: (node) => html`<${NodeAge} node=${node} />`,
    Site: (node) => html`<${SiteLink} name=${node.site} />`,
    Roles: (node) => node.roles.join(', '),
    Tunnels: (node) => html`<${Counts} counts=${node.tunnels} states=${TUNNEL_STATES} />`,
  }} />`;
}

export function TunnelTable({ tunnels }) {
  return html`<${Table} label="Tunnels" rows=${tunnels} rowKey=${({ a, b }) => `${a}|${b}`} empty="No tunnels" columns=${{
    Tunnel: ({ a, b }) => html`<${TunnelLink} a=${a} b=${b} />`,
    Path: (tunnel) => html`<${TunnelStatus} tunnel=${tunnel} />`,
    Age: (tunnel) => html`<${Age} time=${tunnel.since} lasting />`,
    Traffic: (tunnel) => (tunnel.backbone ? 'Control only' : 'Pods'),
    Cause: (tunnel) => html`<${Prose} text=${tunnel.cause} />`,
  }} />`;
}

export function RemoteClusterTable({ clusters }) {
  return html`<${Table} label="Other clusters" rows=${clusters} rowKey=${(cluster) => cluster.name} columns=${{
    Cluster: (cluster) => cluster.name,
    Path: (cluster) => html`<${Status} state=${cluster.state} />`,
    Age: (cluster) => html`<${Age} time=${cluster.since} lasting />`,
    Membership: (cluster) => cluster.membership,
    Through: (cluster) => [cluster.connector, cluster.via].filter(Boolean).join(', '),
    ...(clusters.some((cluster) => cluster.translations.length > 0) && {
      Translation: (cluster) => cluster.translations.map((each) => html`<div>${each.from} reaches ${each.podCIDR} of ${each.cluster} at ${each.reachedAt}</div>`),
    }),
    'Direct tunnels': (cluster) => (cluster.edges ?? []).filter((edge) => edge.path === 'direct')
      .map((edge) => `${edge.node} to ${edge.peer}`).join(', '),
    Problem: (cluster) => html`<${Prose} text=${cluster.problem} />`,
  }} />`;
}
