// Small charts of the last hour.
import { html } from './html.js';

/** A line of values, one a step; null is a gap. `cursor` is the number of a value to point at. */
export function line(values, { width = 240, height = 40, label = '', cursor = null } = {}) {
  const known = values.filter(value => value !== null && value !== undefined);
  const top = Math.max(...known, 0) || 1, step = width / Math.max(1, values.length - 1);
  let path = '', isOpen = false;
  values.forEach((value, i) => {
    if (value === null || value === undefined) { isOpen = false; return; }
    path += `${isOpen ? 'L' : 'M'}${(i * step).toFixed(1)} ${(height - 1 - value / top * (height - 4)).toFixed(1)}`;
    isOpen = true;
  });
  return html`<svg class="chart" viewBox=${`0 0 ${width} ${height}`} preserveAspectRatio="none" role="img" aria-label=${label}><path d=${path} fill="none" stroke="currentColor" stroke-width="1.5" vector-effect="non-scaling-stroke"/>
    <path class="cursor" d=${cursor !== null && `M${(cursor * step).toFixed(1)} 0V${height}`} vector-effect="non-scaling-stroke"/></svg>`;
}
