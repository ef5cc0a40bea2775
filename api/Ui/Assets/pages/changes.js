// What changed lately, and when.
import { get } from '../core/api.js';
import { filter } from '../core/filter.js';
import { html } from '../core/html.js';
import { empty, filterBox, firstOf, noMatch, Reading } from '../core/parts.js';
import { changeLine, kindChips } from './overview.js';

/** The stream has the newest 200 changes of all kinds. These go further back, for the chosen kind. */
let older = {};

/** A busy cluster changes all the time, so reads are a second apart. */
function readChanges(kind, { signal, redraw }) {
  const list = new Reading(() => get(`internal/ui/changes?kind=${encodeURIComponent(kind)}`, { signal }).finally(() => { list.pause = new Promise(done => setTimeout(done, 1000)); }), redraw);
  return list;
}

/** Changes, the newest first. */
export const changeList = changes => firstOf(changes, 100, some => html`<ul class="list changes">${some.map(change => changeLine(change))}</ul>`);

export const page = {
  topics: () => ['changes'],
  title: () => ({ name: 'Recent changes' }),
  enter: () => { older = {}; },
  view: place => {
    const { query } = place, kind = query.get('kind') ?? '';
    if (older.kind !== kind) older = { kind, list: readChanges(kind, place) };
    return html`<div class="title"><h1>Recent changes</h1>${filterBox(place, { hint: 'words, by:accessor' })}${kindChips(kind)}</div>
      ${older.list.follow({ index: Math.max(0, ...place.topic('changes').rows.map(row => row.id)) }).view('changes', ({ changes }) => {
        const found = changes.filter(filter(query.get('filter') ?? '', ['kind', 'name', 'place', 'from', 'to', 'by']));
        return found.length ? changeList(found) : changes.length || kind ? noMatch('change') : empty('No change is known.');
      })}<p class="dim">At most the newest 1,000. From before the start of the server, only those of keys and checks are known.</p>`;
  },
};
