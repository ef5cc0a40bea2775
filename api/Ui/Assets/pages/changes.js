// What changed lately, and when.
import { get } from '../core/api.js';
import { filter } from '../core/filter.js';
import { count, number } from '../core/format.js';
import { html } from '../core/html.js';
import { at, empty, filterBox, firstOf, noMatch, Reading, toKey, toNode, toService, writer } from '../core/parts.js';
import { go, link, linkWith } from '../core/router.js';

const toEntry = name => html`<a href=${link('config', ...name.split('/'))}>${name}</a>`;
const links = { key: toKey, service: toService, node: toNode, session: toNode, config: toEntry };

const nouns = { service: ['instance'], node: ['node'], key: ['key'], config: ['config entry', 'config entries'], acl: ['ACL record'] };

/** Many similar changes, which the server has folded. The link lists each of them; "written" stands for created and changed, too. */
function many({ kind, to, count: changes, distinct, names }) {
  const isOfChecks = /^(service|node)$/.test(kind) && !/^(registered|removed)$/.test(to);
  const [one, several] = isOfChecks ? ['check'] : nouns[kind] ?? ['change'];
  const each = linkWith({ kind, filter: to === 'written' ? '/created|written|changed/' : to }, 'changes');
  return html`<a href=${each}>${count(changes, one, several)} ${to}</a>: ${names.join(', ')}${
    distinct > names.length && ` and ${number(distinct - names.length)} more`}`;
}

const one = ({ kind, name, from, to, place, times }) => html`${links[kind]?.(name) ?? name}
  ${to === 'critical' && place.endsWith(' Maintenance Mode') ? 'in maintenance' : from && to ? `${from} -> ${to}` : to || from}
  ${place && `(${place})`} ${times > 1 && html`<span class="tag">${times} changes</span>`}`;

/** One line of what changed. It is marked if it lies in the ten minutes before `mark`. */
export const changeLine = (change, mark) => html`<li class=${change.time <= mark + 1000 && mark - change.time < 600_000 ? 'marked' : ''}>
  ${at(change.time)} <span class="why">${(change.count > 1 ? many : one)(change)}</span>
  <span class="time">${writer(change.by)}</span></li>`;

const kinds = { '': 'All', service: 'Services', node: 'Nodes', key: 'Keys', config: 'Config', acl: 'Access' };

/** Buttons that lead to the changes of one kind. */
export const kindChips = chosen => html`<span class="chips">${Object.entries(kinds).map(([kind, title]) =>
  html`<button type="button" class="small" aria-label=${`Changes: ${title}`} aria-pressed=${String(kind === chosen)}
    @click=${() => go(linkWith({ kind }, 'changes'))}>${title}</button>`)}</span>`;

/** The stream has the newest 200 changes of all kinds. These go further back, for the chosen kind. */
let older = {};

/** A busy cluster changes all the time, so reads are a second apart. */
function readChanges(kind, isFolded, { signal, redraw }) {
  const path = `internal/ui/changes?kind=${encodeURIComponent(kind)}${isFolded ? '&fold' : ''}`;
  const list = new Reading(() => get(path, { signal })
    .finally(() => { list.pause = new Promise(done => setTimeout(done, 1000)); }), redraw);
  return list;
}

/** Changes, the newest first. */
export const changeList = changes => firstOf(changes, 100, some => html`<ul class="list changes">${some.map(change => changeLine(change))}</ul>`);

export const page = {
  topics: () => ['changes'],
  title: () => ({ name: 'Recent changes' }),
  enter: () => { older = {}; },
  view: place => {
    const { query } = place, kind = query.get('kind') ?? '', isFolded = !query.get('filter');
    if (older.kind !== kind || older.isFolded !== isFolded) older = { kind, isFolded, list: readChanges(kind, isFolded, place) };
    return html`<div class="title"><h1>Recent changes</h1>${filterBox(place, { hint: 'words, by:accessor' })}${kindChips(kind)}</div>
      ${older.list.follow({ index: Math.max(0, ...place.topic('changes').rows.map(row => row.id)) }).view('changes', ({ changes }) => {
        const found = changes.filter(filter(query.get('filter') ?? '', ['kind', 'name', 'place', 'from', 'to', 'by']));
        return found.length ? changeList(found)
          : changes.length || kind ? noMatch('change') : empty('No change is known.');
      })}<p class="dim">At most the newest 1,000. From before the start of the server, only those of keys and checks are known.</p>`;
  },
};
