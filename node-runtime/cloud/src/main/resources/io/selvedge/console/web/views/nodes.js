// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** @file The list of nodes, and the pages of a node and of a tunnel. */
import { html } from '../lib/preact.js';
import { useAudit, useStatistics } from '../lib/api.js';
import { linkTo, linkWith } from '../lib/router.js';
import { Age } from '../lib/time.js';
import {
  Card, CommunityLink, Facts, Heading, Loaded, NodeLink, Pager, Prose, Search, SiteLink, SortMenu, StateFilter, Table, commaList,
  offsetOf,
} from '../parts/common.js';
import { History } from '../parts/history.js';
import { NODE_STATES, NodeAge, NodeStatus, TunnelStatus, formatBytes, plural } from '../parts/status.js';
import { NODE_SORT_KEYS, NodeTable, TunnelTable, statisticsOf } from '../parts/tables.js';
import { ProblemList } from './problems.js';

const PAGE_SIZE = 100;

export function NodesView({ params: { at, q, state, community, sort, order } }) {
  const request = useStatistics('nodes', { at, q, state, community, sort, order, offset: offsetOf('offset'), limit: PAGE_SIZE });
  return html`<${Heading} title="Nodes">
      <div class="tools">
        <${Search} label="Name, site, address, version or label" /><${StateFilter} label="Node state" states=${NODE_STATES} />
        <${SortMenu} sortKeys=${NODE_SORT_KEYS} />
      </div>
    <//>
    <${Loaded} request=${request}>${({ nodes, total }) => html`
      <${Card} title="${plural(total, 'node')}${community ? ` in the Community ${community}` : ''}"
        note=${community ? html`<a href=${linkWith({ community: null, offset: null })}>Show all nodes</a>` : at && 'Statistics exist only for the present'}>
        <${NodeTable} nodes=${nodes} sortable /><${Pager} total=${total} size=${PAGE_SIZE} />
      <//>`}
    <//>`;
}

function Statistics({ node }) {
  const { measuredAt, measured } = node.statistics;
  return html`<${Card} title="Statistics"
    note=${measuredAt ? html`<${Age} time=${measuredAt} prefix="Measured" />` : 'The node has not sent its measurements'}>
    <${Facts} facts=${{
      ...statisticsOf(node),
      ...Object.fromEntries(measured.uplinks.map(({ device, state, usedBytes, budgetBytes, renews }) => [`Uplink ${device}`,
        budgetBytes == null ? state : `${state}, ${formatBytes(usedBytes ?? 0)} of ${formatBytes(budgetBytes)} used${renews ? `, renews ${renews}` : ''}`])),
    }} />
  <//>`;
}

export function NodeView({ path: [, name], params: { at } }) {
  const request = useStatistics('node', { at, name });
  return html`<${Heading} title=${name} parent=${{ label: 'Nodes', href: linkTo(['nodes']) }}>
      <div class="tools">
        <a class="button" href=${linkTo(['map'], { node: name })}>Show on the map</a>
        <a class="button" href=${linkTo(['why-not'], { from: name })}>Check reachability</a>
        <a class="button" href=${linkTo(['services'], { from: name })}>Services</a>
        <a class="button" href=${linkTo(['dns'], { from: name })}>DNS</a>
      </div>
    <//>
    <${Loaded} request=${request}>${({ node, labels, pods, tunnels, tunnelCount, problems, history, historyProblem }) => html`
      <${Card}><${Facts} facts=${{
        State: html`<${NodeStatus} node=${node} /> <${NodeAge} node=${node} />`,
        Cause: node.cause && html`<${Prose} text=${node.cause} />`,
        'Last seen': node.lastSeen && html`<${Age} time=${node.lastSeen} />`,
        Site: html`<${SiteLink} name=${node.site} />`,
        Location: [node.region, node.zone].filter(Boolean).join(', '),
        Roles: node.roles.join(', '),
        Version: node.version,
        Communities: commaList(node.communities.map((each) => html`<${CommunityLink} name=${each} />`)),
        'Fabric address': node.fabricAddress,
        'Pod CIDRs': node.podCidrs.join(', '),
      }} /><//>
      ${problems.length > 0 && html`<${Card} title="Problems"><${ProblemList} problems=${problems} /><//>`}
      ${node.statistics && html`<${Statistics} node=${node} />`}
      <${Card} title=${plural(tunnelCount, 'tunnel')} note=${tunnelCount > tunnels.length &&
          html`<a href=${linkTo(['map'], { view: 'table', node: name })}>Show all</a>`}>
        <${TunnelTable} tunnels=${tunnels} />
      <//>
      ${pods.length > 0 && html`<${Card} title=${plural(pods.length, 'pod')}><ul class="chips">${pods.map((pod) =>
        html`<li><a title="Check what this pod can reach" href=${linkTo(['why-not'], { from: pod })}>${pod}</a></li>`)}</ul><//>`}
      ${!at && Object.keys(labels).length > 0 && html`<${Card} title="Labels"><ul class="chips">${Object.entries(labels).sort().map(([key, value]) =>
        html`<li><a title="List the nodes with this label" href=${linkTo(['nodes'], { q: `${key}=${value}` })}>${key}=${value}</a></li>`)}</ul><//>`}
      <${History} kind="node" name=${name} node=${name} latest=${history} problem=${historyProblem} />`}
    <//>`;
}

export function TunnelView({ path: [, a, b], params: { at } }) {
  const request = useAudit('tunnel', { at, a, b });
  return html`<${Heading} title="${a} – ${b}" parent=${{ label: 'Tunnels', href: linkTo(['map'], { view: 'table' }) }}>
      <div class="tools">
        <a class="button" href=${linkTo(['map'], { node: a })}>Show on the map</a>
        <a class="button" href=${linkTo(['why-not'], { from: a, to: b })}>Check reachability</a>
      </div>
    <//>
    <${Loaded} request=${request}>${({ tunnel, history, historyProblem }) => html`
      <${Card}><${Facts} facts=${{
        Path: html`<${TunnelStatus} tunnel=${tunnel} /> <${Age} time=${tunnel.since} lasting />`,
        Cause: tunnel.cause && html`<${Prose} text=${tunnel.cause} />`,
        Nodes: html`<${NodeLink} name=${tunnel.a} />, <${NodeLink} name=${tunnel.b} />`,
        Sites: html`<${SiteLink} name=${tunnel.aSite} />, <${SiteLink} name=${tunnel.bSite} />`,
        Purpose: tunnel.backbone ? 'Control traffic only' : 'Pod and control traffic',
      }} /><//>
      <${Card} title="Last report of each end">
        <${Table} label="Ends" rows=${tunnel.ends} rowKey=${(end) => end.node} empty="Neither end has reported" columns=${{
          Node: (end) => html`<${NodeLink} name=${end.node} />`,
          Path: (end) => html`<${TunnelStatus} tunnel=${{ state: end.state, ends: [end] }} />`,
          Age: (end) => html`<${Age} time=${end.since} bare />`,
          Details: (end) => html`<${Prose} text=${[...new Set([end.detail, end.cause])].filter(Boolean).join('; ')} />`,
        }} />
      <//>
      <${History} kind="tunnel" name="${a}|${b}" node=${a} latest=${history} problem=${historyProblem} />`}
    <//>`;
}
