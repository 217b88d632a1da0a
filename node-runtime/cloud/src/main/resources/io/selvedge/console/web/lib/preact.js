// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** @file The libraries of the console. Templates escape every value, so data is never rendered as HTML. */
import { h } from '/vendor/preact.js';
import htm from '/vendor/htm.js';

export { createContext, render } from '/vendor/preact.js';
export { useContext, useEffect, useErrorBoundary, useLayoutEffect, useMemo, useRef, useState } from '/vendor/hooks.js';
export const html = htm.bind(h);
