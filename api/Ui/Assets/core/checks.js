// What only this agent knows of the checks that it runs: their targets, and their outputs of this moment.
import { get, isThisAgent } from './api.js';
import { Reading } from './parts.js';

const period = 5000;
let known = { signal: null };

/** Adds it to rows of instances. An output counts only with the status of the catalog, so that the two cannot disagree. */
export function withLocalChecks({ signal, redraw }, rows) {
  const isHere = row => !row.peer && isThisAgent(row.node);
  if (!rows.some(isHere)) return rows;
  if (known.signal !== signal) known = { signal, checks: new Reading(() => get('internal/ui/local-checks', { signal }), redraw).every(period, signal) };
  const complete = check => {
    const local = known.checks.value?.[check.id];
    return { ...check, ...local?.status === check.status ? local : {} };
  };
  return rows.map(row => isHere(row) ? { ...row, checks: row.checks.map(complete) } : row);
}
