// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** @file The panel next to the map, which describes the selection or else the worst problems. */
import { html } from '../lib/preact.js';
import { linkTo, linkWith } from '../lib/router.js';
import { Age } from '../lib/time.js';
import { Card, Empty, Facts, Loaded, Prose, TunnelLink } from '../parts/common.js';
import { Counts, NODE_STATES, NodeAge, NodeStatus, Status, TUNNEL_STATES, TunnelStatus, formatCount, plural } from '../parts/status.js';

const MAX_TUNNELS = 12;
const MAX_PROBLEMS = 5;

export function NodeDetails({ name, request }) {
  return html`<${Card} title=${name} note=${html`<a href=${linkWith({ node: null })}>Deselect</a>`}>
    <${Loaded} request=${request}>${({ node, tunnels, tunnelCount }) => html`
      <${Facts} facts=${{
        State: html`<${NodeStatus} node=${node} /> <${NodeAge} node=${node} />`,
        Cause: node.cause && html`<${Prose} text=${node.cause} />`,
        Site: `${node.site} · ${node.roles.join(', ')}`,
      }} />
      <ul class="rows" aria-label="Tunnels">${tunnels.slice(0, MAX_TUNNELS).map((tunnel) => html`<li key="${tunnel.a}|${tunnel.b}">
        <${TunnelLink} a=${tunnel.a} b=${tunnel.b}>${tunnel.a === node.name ? tunnel.b : tunnel.a}<//>
        <span><${TunnelStatus} tunnel=${tunnel} /> <${Age} time=${tunnel.since} lasting /></span>
      </li>`)}</ul>
      <div class="pager">
        ${tunnelCount > MAX_TUNNELS && html`<span class="muted">${formatCount(tunnelCount - MAX_TUNNELS)} more</span>`}
        <a class="button" href=${linkTo(['nodes', node.name])}>Details and history</a>
      </div>`}
    <//>
  <//>`;
}

export function SiteDetails({ name, site }) {
  return html`<${Card} title=${name} note=${html`<a href=${linkWith({ site: null, offset: null })}>Deselect</a>`}>
    ${site ? html`<${Facts} facts=${{
      Region: site.region,
      'Expected to be offline': site.expectedOffline > 0 && plural(site.expectedOffline, 'node'),
      Nodes: html`<${Counts} counts=${site.nodes} states=${NODE_STATES} />`,
      'Tunnels to the cloud': html`<${Counts} counts=${site.uplinks} states=${TUNNEL_STATES} />`,
      'Tunnels within the site': html`<${Counts} counts=${site.tunnels} states=${TUNNEL_STATES} />`,
    }} />` : html`<${Empty} title="This site has no nodes at this time" />`}
  <//>`;
}

export function FabricDetails({ overview: { nodes, tunnels, problems, problemCount } }) {
  const linkOf = ({ node, peer, site }) =>
    (peer ? linkTo(['tunnels', node, peer]) : node ? linkWith({ node }) : site ? linkWith({ site }) : linkTo(['problems']));
  return html`<${Card} title=${problemCount ? plural(problemCount, 'problem') : 'No known problems'}
    note=${problemCount > 0 && html`<a href=${linkTo(['problems'])}>Show fixes</a>`}>
    <ul class="rows stacked">${problems.slice(0, MAX_PROBLEMS).map((problem) => html`<li key=${problem.id}>
      <a href=${linkOf(problem)}>${problem.title}</a>
      <p class="muted" title=${problem.remedy}>${problem.remedy}</p>
      <span>
        <${Status} state=${problem.severity} /> <${Age} time=${problem.since ?? problem.observed} lasting=${Boolean(problem.since)} />
      </span>
    </li>`)}</ul>
    <${Facts} facts=${{
      Nodes: html`<${Counts} counts=${nodes} states=${NODE_STATES} />`,
      Tunnels: html`<${Counts} counts=${tunnels} states=${TUNNEL_STATES} />`,
    }} />
  <//>`;
}
