// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** @file The tables that several views show. */
import { html } from '../lib/preact.js';
import { Age } from '../lib/time.js';
import { NodeLink, Prose, SiteLink, Table, TunnelLink } from './common.js';
import { NodeAge, NodeStatus, Status, TunnelStatus, formatBytes, formatCount } from './status.js';

export const NODE_SORT_KEYS = {
  Node: 'name', State: 'state', Site: 'site', Version: 'version', 'Public address': 'address', NAT: 'nat',
  'Round trip': 'rtt', Loss: 'loss', 'Pod data, 24 h': 'data', 'Selvedge data, 24 h': 'overhead',
  'Policy drops, 10 min': 'drops',
};
const NAT_NAMES = {
  none: 'None', untested: 'Yes, untested', 'port-preserving': 'Port-preserving', 'port-changing': 'Port-changing', symmetric: 'Symmetric',
};

/** Returns the statistics of a node by their headings. An unknown value is null. */
export function statisticsOf({ state, statistics }) {
  const { publicAddress, nat, measured = {} } = statistics ?? {};
  const show = (value, format) => (value == null ? null : format(value));
  const current = state === 'offline' ? {} : measured;
  const highlight = (text, high) => (high ? html`<b class="status warning">${text}</b>` : text);
  return {
    'Public address': publicAddress,
    NAT: NAT_NAMES[nat],
    'Round trip': show(current.roundTripMillis, (millis) => `${millis ? formatCount(millis) : '<1'} ms`),
    Loss: show(current.lossPercent, (percent) => highlight(`${percent}%`, percent >= 5)),
    'Pod data, 24 h': show(measured.podBytes, formatBytes),
    'Selvedge data, 24 h': show(measured.selvedgeBytes, formatBytes),
    'Policy drops, 10 min': show(current.policyDrops, (packets) => highlight(formatCount(packets), packets > 0)),
  };
}

/** Shows nodes. The audit log has no statistics, so a past time has fewer columns. */
export function NodeTable({ nodes, sortable = false }) {
  const statistics = nodes.some((node) => node.statistics) ? Object.keys(statisticsOf({})) : [];
  return html`<${Table} label="Nodes" rows=${nodes} rowKey=${(node) => node.name} empty="No nodes match"
    sortKeys=${sortable ? NODE_SORT_KEYS : {}} columns=${{
      Node: (node) => html`<${NodeLink} name=${node.name} />
        ${!node.roles.includes('edge') && html` <span class="muted">${node.roles.includes('connector') ? 'connector' : 'cloud'}</span>`}`,
      State: (node) => html`<span class="nowrap"><${NodeStatus} node=${node} /> <${NodeAge} node=${node} /></span>`,
      Site: (node) => html`<${SiteLink} name=${node.site} />`,
      Version: (node) => node.version,
      ...Object.fromEntries(statistics.map((name) => [name, (node) => statisticsOf(node)[name]])),
    }} />`;
}

export function TunnelTable({ tunnels }) {
  return html`<${Table} label="Tunnels" rows=${tunnels} rowKey=${({ a, b }) => `${a}|${b}`} empty="No tunnels" columns=${{
    Tunnel: ({ a, b }) => html`<${TunnelLink} a=${a} b=${b} />`,
    Path: (tunnel) => html`<${TunnelStatus} tunnel=${tunnel} />${tunnel.backbone && html` <span class="muted">control traffic only</span>`}`,
    Age: (tunnel) => html`<${Age} time=${tunnel.since} bare />`,
    Cause: (tunnel) => tunnel.cause && html`<${Prose} text=${tunnel.cause} />`,
  }} />`;
}

export function RemoteClusterTable({ clusters }) {
  return html`<${Table} label="Other clusters" rows=${clusters} rowKey=${(cluster) => cluster.name} columns=${{
    Cluster: (cluster) => cluster.name,
    Path: (cluster) => html`<${Status} state=${cluster.state} />`,
    Age: (cluster) => html`<${Age} time=${cluster.since} bare />`,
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
