// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** @file Shows states. Each state has a shape and a word in addition to its color. */
import { html } from '../lib/preact.js';
import { Age } from '../lib/time.js';

const CIRCLE = 'M8 1.75a6.25 6.25 0 1 0 0 12.5a6.25 6.25 0 0 0 0-12.5';
/** The outlines of the icons, on a grid of 16 by 16. */
const ICONS = {
  good: `${CIRCLE}M5.3 8.2l1.9 1.9l3.5-3.9`,
  warning: 'M8 2L14.5 13.5H1.5ZM8 6.5v3M8 11.5v.01',
  bad: 'M5.4 1.75h5.2l3.65 3.65v5.2l-3.65 3.65H5.4L1.75 10.6V5.4ZM5.8 5.8l4.4 4.4M10.2 5.8l-4.4 4.4',
  unknown: `${CIRCLE}M6.2 6.4a1.85 1.85 0 1 1 2.7 1.6q-.9.4-.9 1.1M8 11.3v.01`,
  neutral: `${CIRCLE}M5.5 8h5`,
  relay: 'M2 12L8 4l6 8M10.5 11.7L14 12l.6-3.4',
  partition: 'M1.5 8H5M11 8h3.5M7.5 3.5l-1.5 9M10 3.5l-1.5 9',
  previous: 'M4 3v10M12.5 3.5L6.5 8l6 4.5Z',
  next: 'M12 3v10M3.5 3.5L9.5 8l-6 4.5Z',
  play: 'M4.5 2.5L13 8l-8.5 5.5Z',
  pause: 'M5.5 3v10M10.5 3v10',
  theme: `${CIRCLE}v12.5M8 5h5M8 8h6M8 11h5`,
};

const STATES_BY_TONE = {
  good: 'healthy online direct ok allowed chosen included NOERROR',
  warning: 'degraded warning partial fallback flapping draining unenforced unconfirmed stale',
  bad: 'down lost failed error denied closed unready not-allowed SERVFAIL NXDOMAIN REFUSED',
  unknown: 'unknown',
  relay: 'relayed',
  partition: 'offline',
};
const TONES = new Map(
  Object.entries(STATES_BY_TONE).flatMap(([tone, states]) => states.split(' ').map((state) => [state, tone])),
);

/** The states of nodes and of tunnels, worst first. */
export const NODE_STATES = ['down', 'offline', 'degraded', 'unknown', 'healthy'];
export const TUNNEL_STATES = ['lost', 'degraded', 'unknown', 'relayed', 'pending', 'direct'];

/** Returns the name of the icon and of the color of a state. */
export const toneOf = (state) => TONES.get(state) ?? 'neutral';

/** Returns the first of the states that has a positive count. */
export const worstOf = (counts, states) => states.find((state) => counts[state] > 0);

export const formatCount = new Intl.NumberFormat('en').format;
export const plural = (count, noun) => `${formatCount(count)} ${noun}${count === 1 ? '' : 's'}`;
export const formatBytes = (bytes) => {
  const power = Math.min(4, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
  const value = bytes / 1000 ** power;
  return `${value.toFixed(power && value < 10 ? 1 : 0)} ${['B', 'kB', 'MB', 'GB', 'TB'][power]}`;
};
export const capitalize = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/** Shows a decorative icon. Inside an SVG image, `x` and `y` position its corner. */
export function Icon({ name, x, y }) {
  return html`<svg class="icon" x=${x} y=${y} width="16" height="16" viewBox="0 0 16 16" aria-hidden="true">
    <path d=${ICONS[name]} />
  </svg>`;
}

/** Shows a state as an icon and a word, which `children` can replace. */
export function Status({ state, children }) {
  const tone = toneOf(state);
  const word = state === 'ok' ? 'OK' : capitalize(String(state).replaceAll('-', ' '));
  return html`<span class="status ${tone}"><${Icon} name=${tone} /><span>${children ?? word}</span></span>`;
}

/** Shows the number of objects in each state that occurs. */
export function Counts({ counts, states }) {
  const present = states.filter((state) => counts[state] > 0);
  if (!present.length) return html`<span class="muted">None</span>`;
  return html`<span class="counts">
    ${present.map((state) => html`<${Status} key=${state} state=${state}>${formatCount(counts[state])} ${state}<//>`)}
  </span>`;
}

/** Shows the state of a node. An expected outage has no color. */
export function NodeStatus({ node }) {
  return node.expectedOffline ? html`<${Status} state="expected">Offline, expected<//>` : html`<${Status} state=${node.state} />`;
}

/** Shows for how long a node has been in its state. */
export const NodeAge = ({ node }) => html`<${Age} time=${node.since} lasting />`;

/** Returns whether the nodes of a tunnel reach each other on their LAN. */
export const isOnLan = (tunnel) => tunnel.state === 'direct' && tunnel.ends.some((end) => end.detail === 'on the LAN');

/** Shows the state of a tunnel, and its last reported state if the current state is unknown. */
export function TunnelStatus({ tunnel }) {
  const outdated = tunnel.state === 'unknown' && tunnel.reported && tunnel.reported !== 'unknown';
  return html`<${Status} state=${tunnel.state}>${outdated ? `Unknown, was ${isOnLan({ ...tunnel, state: tunnel.reported }) ? 'LAN' : tunnel.reported}`
    : isOnLan(tunnel) ? 'LAN' : undefined}<//>`;
}
