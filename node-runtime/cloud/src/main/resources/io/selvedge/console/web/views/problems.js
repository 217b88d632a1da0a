// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
import { html } from '../lib/preact.js';
import { linkTo } from '../lib/router.js';
import { Age } from '../lib/time.js';
import { Card, Empty, Heading, Loaded, Prose, Remedy } from '../parts/common.js';
import { Counts, NODE_STATES, Status, TUNNEL_STATES, formatCount, plural, toneOf } from '../parts/status.js';

const sum = (counts) => Object.values(counts).reduce((total, count) => total + count, 0);

function countSites(sites) {
  const offline = sites.filter((site) => site.nodes.offline === site.nodeCount).length;
  return { offline, online: sites.length - offline };
}

/** Shows problems in the given order, each with its remedy and with links to the affected objects. */
export function ProblemList({ problems }) {
  return html`<ol class="problems">${problems.map(({ node, peer, site, ...problem }) => html`
    <li key=${problem.id} class=${toneOf(problem.severity)}>
      <div class="severity"><${Status} state=${problem.severity} /><${Age} time=${problem.since} lasting /></div>
      <div class="body">
        <h3>${problem.title}</h3>
        ${problem.details.length > 0 && html`<details>
          <summary>Details${problem.affectedTunnels > 0 && ` (${plural(problem.affectedTunnels, 'affected tunnel')})`}</summary>
          ${problem.details.map((line) => html`<p><${Prose} text=${line} /></p>`)}
        </details>`}
        <${Remedy} text=${problem.remedy} command=${problem.command} />
        <div class="links">
          ${node && !peer && html`<a href=${linkTo(['nodes', node])}>Open the node</a>`}
          ${node && peer && html`<a href=${linkTo(['tunnels', node, peer])}>Open the tunnel</a>
            <a href=${linkTo(['why-not'], { from: node, to: peer })}>Check reachability</a>`}
          ${(node || site) && html`<a href=${linkTo(['map'], node ? { node } : { site })}>Show on the map</a>`}
          <${Age} time=${problem.observed} prefix="Observed" />
        </div>
      </div>
    </li>`)}</ol>`;
}

/** Shows the totals of the fabric and its problems, worst first. */
export function ProblemsView({ overview }) {
  return html`<${Heading} title="Problems" />
    <${Loaded} request=${overview}>${(data) => html`
      <div class="totals">
        <${Card} title=${plural(sum(data.nodes), 'node')}><${Counts} counts=${data.nodes} states=${NODE_STATES} /><//>
        <${Card} title=${plural(sum(data.tunnels), 'tunnel')}><${Counts} counts=${data.tunnels} states=${TUNNEL_STATES} /><//>
        <${Card} title=${plural(data.sites.length, 'site')}>
          <${Counts} counts=${countSites(data.sites)} states=${['offline', 'online']} />
        <//>
      </div>
      <${Card} title=${plural(data.problemCount, 'problem')} note=${data.problemCount > data.problems.length
          ? `The worst ${formatCount(data.problems.length)} are shown` : data.problemCount > 1 && 'Worst first'}>
        ${data.problems.length
          ? html`<${ProblemList} problems=${data.problems} />`
          : html`<${Empty} tone="good" title=${data.at ? 'No problems were recorded at this time' : 'No known problems'}>
              <${Age} time=${data.checkedAt} prefix="The nodes were last checked" />
            <//>`}
      <//>`}
    <//>`;
}
