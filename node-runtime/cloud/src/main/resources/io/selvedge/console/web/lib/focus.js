// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** @file Keyboard support that is shared by all views. */

/**
 * Restores the focus when an update moves or replaces the focused element. If the element no longer
 * exists, the focus moves to the main region instead of to the start of the page.
 */
export function preserveFocus(root) {
  let focused = null;
  root.addEventListener('focusin', (event) => (focused = event.target));
  document.addEventListener('pointerdown', () => (focused = null));
  new MutationObserver(() => {
    if (!focused || document.activeElement !== document.body) return;
    const href = focused.getAttribute('href');
    const successor = focused.isConnected ? focused : href && root.querySelector(`main a[href="${CSS.escape(href)}"]`);
    (successor || root.querySelector('main'))?.focus({ preventScroll: true });
  }).observe(root, { childList: true, subtree: true });
}

/** Moves the focus between the children of a CSS grid, so that the grid needs only one tab stop. */
export function moveInGrid(event) {
  const grid = event.currentTarget;
  const cells = [...grid.children];
  const index = cells.indexOf(event.target);
  const columns = getComputedStyle(grid).gridTemplateColumns.split(' ').length;
  const target = {
    ArrowLeft: index - 1,
    ArrowRight: index + 1,
    ArrowUp: index - columns,
    ArrowDown: index + columns,
    Home: 0,
    End: cells.length - 1,
  }[event.key];
  if (target === undefined || event.altKey || event.metaKey) return;
  event.preventDefault();
  cells[target]?.focus();
}

/** Focuses the first field of the view when the user presses the slash key. */
export function focusSearchOnSlash() {
  addEventListener('keydown', (event) => {
    if (event.key !== '/' || event.target.matches('input:not([type=range]), select')) return;
    const field = document.querySelector('main input');
    if (field) event.preventDefault();
    field?.focus();
  });
}
