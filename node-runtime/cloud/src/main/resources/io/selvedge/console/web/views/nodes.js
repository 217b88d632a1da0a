// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** @file The list of nodes, and the pages of a node and of a tunnel. */
import { html } from '../lib/preact.js';
import { useAudit } from '../lib/api.js';
import { linkTo } from '../lib/router.js';
import { Age } from '../lib/time.js';
import {
  Card, Facts, Heading, Loaded, NodeLink, Pager, Prose, Search, SiteLink, StateFilter, Table, offsetOf,
} from '../parts/common.js';
import { History } from '../parts/history.js';
import { NODE_STATES, NodeAge, Status, TunnelStatus, plural } from '../parts/status.js';
import { NodeTable, TunnelTable } from '../parts/tables.js';
import { ProblemList } from './problems.js';

const PAGE_SIZE = 100;

export function NodesView({ params: { at, q, state } }) {
  const request = useAudit('nodes', { at, q, state, offset: offsetOf('offset'), limit: PAGE_SIZE });
  return html`<${Heading} title="Nodes">
      <div class="tools">
        <${Search} label="Search name, site or address" /><${StateFilter} label="Node state" states=${NODE_STATES} />
      </div>
    <//>
    <${Loaded} request=${request}>${({ nodes, total }) => html`<${Card} title=${plural(total, 'node')}>
      <${NodeTable} nodes=${nodes} /><${Pager} total=${total} size=${PAGE_SIZE} />
    <//>`}<//>`;
}

export function NodeView({ path: [, name], params: { at } }) {
  const request = useAudit('node', { at, name });
  return html`<${Heading} title=${name} parent=${{ label: 'Nodes', href: linkTo(['nodes']) }}>
      <div class="tools">
        <a class="button" href=${linkTo(['map'], { node: name })}>Show on the map</a>
        <a class="button" href=${linkTo(['why-not'], { from: name })}>Check reachability</a>
        <a class="button" href=${linkTo(['services'], { from: name })}>Services</a>
        <a class="button" href=${linkTo(['dns'], { from: name })}>DNS</a>
      </div>
    <//>
    <${Loaded} request=${request}>${({ node, tunnels, tunnelCount, problems, history, historyProblem }) => html`
      <${Card}><${Facts} facts=${{
        State: html`<${Status} state=${node.state} /> <${NodeAge} node=${node} />`,
        Cause: node.cause && html`<${Prose} text=${node.cause} />`,
        Partition: node.partition != null && html`<${Status} state="partitioned">Cut off from the cloud<//>`,
        'Last seen': node.lastSeen && node.state !== 'unresponsive' && html`<${Age} time=${node.lastSeen} />`,
        Site: html`<${SiteLink} name=${node.site} />`,
        Location: [node.region, node.zone].filter(Boolean).join(', '),
        Roles: node.roles.join(', '),
        Communities: node.communities.join(', '),
        'Fabric address': node.fabricAddress,
        'Pod CIDRs': node.podCidrs.join(', '),
      }} /><//>
      ${problems.length > 0 && html`<${Card} title="Problems"><${ProblemList} problems=${problems} /><//>`}
      <${Card} title=${plural(tunnelCount, 'tunnel')} note=${tunnelCount > tunnels.length &&
          html`<a href=${linkTo(['map'], { view: 'table', node: name })}>Show all</a>`}>
        <${TunnelTable} tunnels=${tunnels} />
      <//>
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
        Traffic: tunnel.backbone ? 'Control traffic only' : 'Pod and control traffic',
      }} /><//>
      <${Card} title="Last report of each end">
        <${Table} label="Ends" rows=${tunnel.ends} rowKey=${(end) => end.node} empty="Neither end has reported" columns=${{
          Node: (end) => html`<${NodeLink} name=${end.node} />`,
          Path: (end) => html`<${Status} state=${end.state} />`,
          Age: (end) => html`<${Age} time=${end.since} />`,
          Details: (end) => html`<${Prose} text=${[...new Set([end.detail, end.cause])].filter(Boolean).join('; ')} />`,
        }} />
      <//>
      <${History} kind="tunnel" name="${a}|${b}" node=${a} latest=${history} problem=${historyProblem} />`}
    <//>`;
}
