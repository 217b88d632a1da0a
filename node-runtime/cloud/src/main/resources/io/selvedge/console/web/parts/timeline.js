// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** @file The time slider, which replays the audit. */
import { html, useEffect, useRef, useState } from '../lib/preact.js';
import { get, slowRevision, useRequest } from '../lib/api.js';
import { query, route, update } from '../lib/router.js';
import { formatTime, serverTime } from '../lib/time.js';
import { Icon } from './status.js';

const SPANS = new Map([['15m', 9e5], ['1h', 36e5], ['24h', 864e5], ['7d', 6048e5]]);
const BUCKETS = 120;
const PLAY_INTERVAL_MILLIS = 900;
/** Browsers limit how often a page may change its URL. */
const DRAG_INTERVAL_MILLIS = 110;

const iso = (time) => new Date(time).toISOString();

/** Returns the period of the slider: the latest span if it contains `at`, or else the span around `at`. */
function periodOf(span, at) {
  if (!span) return {};
  const start = Math.floor((serverTime() - span) / 1e4) * 1e4;
  if (!at || at >= start) return { from: iso(start) };
  const from = Math.floor(at / span) * span;
  return { from: iso(from), to: iso(from + span) };
}

/** Shows the number of changes over time. Failures are drawn below the axis. */
function Histogram({ buckets }) {
  const most = Math.max(1, ...buckets.map((bucket) => bucket.events));
  const bars = (count, height) => buckets.map((bucket, index) => (count(bucket)
    ? `M${index + 0.15} 20v${height * (0.25 + 0.75 * Math.sqrt(count(bucket) / most))}h.7V20z` : '')).join('');
  return html`<svg viewBox="0 0 ${buckets.length || 1} 36" preserveAspectRatio="none" aria-hidden="true">
    <path class="changes" d=${bars((bucket) => bucket.events - bucket.problems, -19)} />
    <path class="failures" d=${bars((bucket) => bucket.problems, 15)} />
  </svg>`;
}

/** Shows the slider and its buttons. Playing waits while `busy`, so that no step is skipped. */
export function Timeline({ busy }) {
  const { params } = route.use();
  const at = params.at ? Date.parse(params.at) : null;
  const period = periodOf(SPANS.get(params.span), at);
  const { data } = useRequest('timeline', { ...period, buckets: BUCKETS }, slowRevision.use());
  const [playing, setPlaying] = useState(false);
  const [dragged, setDragged] = useState(null);
  const drag = useRef({}).current;

  const buckets = data?.buckets ?? [];
  const from = Date.parse(data?.from);
  const timeOf = (position) => Math.min(from + position * data.bucketMillis, Date.parse(data.to));
  const changes = buckets.flatMap((bucket, index) => (bucket.events ? [timeOf(index + 1)] : []));
  const hasPrevious = Date.parse(data?.first) < (at ?? Infinity);
  // Playing advances by bars of the histogram, because a large fabric has too many single changes.
  const next = at === null ? null : changes.find((time) => time > at) ?? (period.to ? Date.parse(period.to) : null);
  const show = (time, replace = false) => update({ at: time === null ? null : iso(time) }, { replace });

  useEffect(() => {
    if (at === null) setPlaying(false);
    if (!playing || busy || at === null) return undefined;
    const timer = setTimeout(() => show(next, true), PLAY_INTERVAL_MILLIS);
    return () => clearTimeout(timer);
  }, [playing, busy, at, next]);

  function jump(time) {
    setPlaying(false);
    show(time);
  }

  /** Moves to the previous or next change in the audit. The live view follows the last change. */
  async function step(direction) {
    setPlaying(false);
    const before = route.get();
    const found = await get(`step${query({ at: params.at })}`).catch(() => null);
    if (!found || route.get() !== before) return;
    if (found[direction]) show(Date.parse(found[direction]));
    else if (direction === 'next') show(null);
  }

  function togglePlay() {
    if (at === null && !changes.length) return;
    if (at === null) show(changes[0]);
    setPlaying(!playing);
  }

  function slide(event) {
    const position = event.target.valueAsNumber;
    setPlaying(false);
    setDragged(position);
    drag.time = position >= buckets.length && !period.to ? null : timeOf(position);
    if (drag.timer) return;
    // Leaving the live view adds one entry to the browser's history, and further moves replace it.
    show(drag.time, at !== null);
    const link = location.hash;
    drag.timer = setTimeout(() => {
      if (location.hash === link) show(drag.time, true);
      setDragged(null);
      drag.timer = null;
    }, DRAG_INTERVAL_MILLIS);
  }

  const position = at === null || !data ? buckets.length : Math.round((at - from) / data.bucketMillis);
  const label = at === null ? 'Now' : formatTime(at);
  const button = (name, icon, enabled, action) => html`<button class="square" aria-label=${name} title=${name}
    aria-disabled=${!enabled} onClick=${() => enabled && action()}><${Icon} name=${icon} /></button>`;
  return html`<footer class="timeline ${at === null ? '' : 'replaying'}" aria-label="Replay">
    <div class="transport">
      ${button('Previous change', 'previous', hasPrevious, () => step('previous'))}
      ${button(playing ? 'Pause' : 'Play', playing ? 'pause' : 'play', at !== null || changes.length > 0, togglePlay)}
      ${button('Next change', 'next', at !== null, () => step('next'))}
    </div>
    <div class="track">
      <${Histogram} buckets=${buckets} />
      <input type="range" aria-label="Time" aria-valuetext=${label} min="0" max=${buckets.length}
        value=${dragged ?? position} disabled=${!buckets.length} onInput=${slide} />
      <div class="scale">
        <span>${data?.from ? formatTime(from) : 'No history yet'}</span>
        ${at === null ? html`<span class="key">Changes above the line, failures below</span>` : html`<b class="key">${label}</b>`}
        <span>${period.to ? formatTime(period.to) : 'Now'}</span>
      </div>
    </div>
    <select aria-label="Period of the slider" value=${SPANS.has(params.span) ? params.span : ''}
      onChange=${(event) => update({ span: event.target.value })}>
      <option value="">All history</option>
      ${[...SPANS.keys()].map((span) => html`<option value=${span}>${span}</option>`)}
    </select>
    <button class=${at === null ? '' : 'primary'} aria-disabled=${at === null} onClick=${() => jump(null)}>Back to live</button>
  </footer>`;
}
