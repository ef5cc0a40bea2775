// Differences of texts, line by line, and merges of two edits.
import { html } from './html.js';

/** More lines than this are compared as a whole: the comparison grows with both lengths. */
const most = 3000;

/** Lines with '+', '-' or ' ' in front. */
export function compare(before, after) {
  const a = before.split('\n'), b = after.split('\n');
  let start = 0, end = 0;
  while (start < a.length && start < b.length && a[start] === b[start]) start++;
  while (end < a.length - start && end < b.length - start && a.at(-1 - end) === b.at(-1 - end)) end++;
  const x = a.slice(start, a.length - end), y = b.slice(start, b.length - end);
  const lines = a.slice(0, start).map(line => [' ', line]);
  if (x.length * y.length > most * most) {
    lines.push(...x.map(line => ['-', line]), ...y.map(line => ['+', line]));
  } else {
    const width = y.length + 1, common = new Uint32Array((x.length + 1) * width);
    for (let i = x.length - 1; i >= 0; i--) for (let j = y.length - 1; j >= 0; j--)
      common[i * width + j] = x[i] === y[j] ? common[(i + 1) * width + j + 1] + 1 : Math.max(common[(i + 1) * width + j], common[i * width + j + 1]);
    for (let i = 0, j = 0; i < x.length || j < y.length;) {
      if (i < x.length && j < y.length && x[i] === y[j]) { lines.push([' ', x[i++]]); j++; }
      else if (i < x.length && (j === y.length || common[(i + 1) * width + j] >= common[i * width + j + 1])) lines.push(['-', x[i++]]);
      else lines.push(['+', y[j++]]);
    }
  }
  return lines.concat(a.slice(a.length - end).map(line => [' ', line]));
}

/** Shows a difference with some lines around each change. */
export function difference(before, after, around = 3) {
  const lines = compare(before, after);
  const isNear = lines.map((_, i) => lines.slice(Math.max(0, i - around), i + around + 1).some(([sign]) => sign !== ' '));
  if (!isNear.includes(true)) return html`<p class="dim">No difference.</p>`;
  return html`<pre class="diff" tabindex="0">${lines.map(([sign, line], i) => !isNear[i]
    ? isNear[i - 1] || i === 0 ? html`<span class="gap">...</span>` : ''
    : html`<span class=${sign === '+' ? 'add' : sign === '-' ? 'remove' : ''}>${sign} ${line}</span>`)}</pre>`;
}

/** Changed ranges of lines: [from, to, new lines], relative to the first text. */
function changes(before, after) {
  const found = [];
  let at = 0, open = null;
  for (const [sign, line] of compare(before, after)) {
    if (sign === ' ') { open = null; at++; continue; }
    if (!open) found.push(open = [at, at, []]);
    if (sign === '-') open[1] = ++at;
    else open[2].push(line);
  }
  return found;
}

/** Merges two edits of one text; null if they touch the same lines. */
export function merge(base, mine, theirs) {
  const all = [...changes(base, mine), ...changes(base, theirs)].sort((a, b) => a[0] - b[0] || a[1] - b[1]);
  const lines = base.split('\n'), merged = [];
  let at = 0;
  for (const [i, [from, to, added]] of all.entries()) {
    const next = all[i + 1];
    if (next && from === next[0] && to === next[1] && added.join('\n') === next[2].join('\n')) continue;
    // Neighbouring lines count as the same place: nobody could tell their order.
    if (next && next[0] <= to) return null;
    merged.push(...lines.slice(at, from), ...added);
    at = to;
  }
  return [...merged, ...lines.slice(at)].join('\n');
}
