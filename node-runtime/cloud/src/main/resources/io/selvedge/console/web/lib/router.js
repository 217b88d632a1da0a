// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** @file Stores the view, the selection and the replayed time in the URL fragment. */
import { createStore } from './store.js';

/** @typedef {{path: string[], params: Record<string, string>}} Route */

/** The current {@link Route}. */
export const route = createStore(parse(location.hash));
addEventListener('hashchange', () => route.set(parse(location.hash)));

function parse(fragment) {
  const [, path, search] = /^#?\/?([^?]*)\??(.*)$/s.exec(fragment);
  const params = Object.fromEntries(new URLSearchParams(search));
  if (params.at) {
    const time = Date.parse(params.at);
    params.at = Number.isNaN(time) ? undefined : new Date(time).toISOString();
  }
  return { path: (path || 'problems').split('/').filter(Boolean).map(decode), params };
}

function decode(segment) {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

/** Returns the query string of the parameters that have a value, including the question mark. */
export function query(params) {
  const text = new URLSearchParams(Object.entries(params).filter(([, value]) => value)).toString();
  return text && `?${text.replaceAll('%3A', ':')}`;
}

/** Returns the link to a view at the time that is currently shown. */
export function linkTo(path, params = {}) {
  const { at, span } = route.get().params;
  const segments = path.map((segment) => encodeURIComponent(String(segment).toWellFormed()));
  return `#/${segments.join('/')}${query({ at, span, ...params })}`;
}

/** Returns the link to the current view with some parameters changed. Null removes a parameter. */
export function linkWith(changes) {
  return linkTo(route.get().path, { ...route.get().params, ...changes });
}

/** Changes parameters of the current view. With `replace`, the browser's history gets no new entry. */
export function update(changes, { replace = false } = {}) {
  const link = linkWith(changes);
  if (link !== location.hash) {
    history[replace ? 'replaceState' : 'pushState'](null, '', link);
    route.set(parse(link));
  }
}
