// The deleted keys below a folder, and how they come back.
import { datacenter, flagsOf, inPath, put, quote, read } from '../core/api.js';
import { attempt, commandLine, confirm, say } from '../core/dialog.js';
import { bytesOf, count, number, someOf } from '../core/format.js';
import { html } from '../core/html.js';
import { ago, hiddenNotice, toKey, writer } from '../core/parts.js';
import { keep } from '../core/router.js';
import { actionColumn, column, numberColumn, Table } from '../core/table.js';
import { inTransactions } from './folder.js';

/**
 * @typedef {{ Key: string, ModifyIndex: number, Time?: string, By?: string, Exists?: boolean, Incomplete?: boolean,
 *   Former?: any }} Deletion
 * @typedef {Deletion & { folder: string }} Row
 */

const step = 500;

/**
 * The last deletion of each key with a prefix, page by page.
 * @param {string} prefix @param {string} query @param {AbortSignal} [signal]
 * @returns {AsyncGenerator<{ value: Deletion[], more: boolean, isFiltered: boolean }>}
 */
async function* pagesOf(prefix, query, signal) {
  for (let after = '', more = true; more;) {
    const path = `kv/${inPath(prefix)}?deleted&limit=${step}&after=${encodeURIComponent(after)}&${query}`;
    const page = await read(path, { signal });
    const last = page.value[step - 1]?.Key;
    // A name that is no UTF-8 arrives changed, and can lead to the same page again.
    more = !!last && last !== after;
    after = last;
    yield { ...page, more };
  }
}

/** Reads some pages for the list. @param {string} folder @param {number} pages @param {AbortSignal} signal */
export async function readDeleted(folder, pages, signal) {
  const rows = [];
  for await (const { value, more, isFiltered } of pagesOf(folder, '', signal)) {
    rows.push(...value.map(row => ({ ...row, folder })));
    if (!more || rows.length >= pages * step) return { rows, more, isFiltered };
  }
}

/**
 * Creates the wanted keys with a prefix again, with the values that were deleted, and says what came of it.
 * @param {string} prefix @param {(row: Deletion) => boolean} isWanted @param {number} expected
 */
async function bringBack(prefix, isWanted, expected) {
  const dc = datacenter.name, progress = say('Working...', { isKept: true });
  const /** @type {string[]} */ newer = [], /** @type {string[]} */ refused = [];
  let done = 0, reason = '';
  // An empty folder shows this list by itself, and would leave it at the first key.
  keep({ deleted: '1' });
  const refuse = (/** @type {string} */ key, /** @type {string} */ why) => { refused.push(key); reason ||= why; };
  async function* writes() {
    for await (const { value } of pagesOf(prefix, `values&dc=${dc}`)) {
      for (const { Key, Exists, Former } of value.filter(isWanted)) {
        if (Exists) newer.push(Key);
        else if (Key.includes('\ufffd')) refuse(Key, 'The name is no UTF-8.');
        else yield [{ KV: { Verb: 'cas', Index: 0, Key, Value: Former.Value, Flags: Former.Flags } }];
      }
    }
  }
  /** One key fails its whole transaction, and a long value fits none. @param {any[]} operations */
  async function oneByOne(operations) {
    for (const { KV } of operations) {
      try {
        if (/(^|\/)\.\.?(\/|$)/.test(KV.Key)) refuse(KV.Key, 'A browser cannot write this name.');
        else if (await put(`kv/${inPath(KV.Key)}?cas=0&flags=${flagsOf(KV)}&dc=${dc}`, new Blob([bytesOf(KV.Value)]))) done++;
        else newer.push(KV.Key);
      } catch (/** @type {any} */ failure) {
        if (![400, 403, 409, 413].includes(failure.status)) throw failure;
        refuse(KV.Key, failure.message);
      }
    }
  }
  const afterEach = (keys = 0) => { done += keys; progress.update(`${count(done, 'key')} so far...`); };
  const stop = await inTransactions(writes(), afterEach, oneByOne).catch(failure => failure);
  const lost = expected - done - newer.length - refused.length;
  progress.end();
  say([
    `${count(done, 'key')} brought back.`,
    newer.length ? `Skipped ${count(newer.length, 'newer key')}: ${someOf(newer)}.` : '',
    refused.length ? `Refused: ${someOf(refused)}. ${reason}` : '',
    stop ? `Then it stopped; do it again for the rest. ${stop.message}` : '',
    !stop && lost > 0 ? `The history no longer has ${count(lost, 'key')}.` : '',
  ].filter(Boolean).join(' '), { isError: !!stop || refused.length > 0, isKept: done !== expected });
}

/** Asks before it brings back the keys of the delete with an index, or all for 0. @param {string} folder */
async function bringBackMany(folder, index = 0) {
  const dc = datacenter.name, deletes = new Set();
  let keys = 0, missing = 0, newest = 0;
  const isCounted = await attempt(async () => {
    for await (const { value } of pagesOf(folder, `dc=${dc}`)) {
      newest = Math.max(newest, ...value.map(each => each.ModifyIndex));
      for (const row of value.filter(each => !index || each.ModifyIndex === index)) {
        deletes.add(row.ModifyIndex);
        keys++;
        if (!row.Exists) missing++;
      }
    }
  });
  if (!isCounted) return;
  // The command also undoes later deletes, so only the newest has it.
  const line = `praetor kv export -datacenter=${dc} -at=${index - 1} ${quote(folder)} | praetor kv import -datacenter=${dc} -create-only -`;
  const text = html`<p>They are from ${count(deletes.size, 'delete')} below ${folder || 'the root'}. They get their last values and flags,
    but no locks or leases. No key that exists is overwritten.</p>${index === newest ? commandLine(line) : ''}`;
  const action = `Bring back ${count(missing, 'key')}`;
  if (!await confirm({ title: `${action}?`, action, text }) || dc !== datacenter.name) return;
  await bringBack(folder, row => deletes.has(row.ModifyIndex), keys);
}

/** @param {Row} row */
const buttons = ({ Key, Exists, ModifyIndex, folder }) => Exists ? html`<span class="dim">exists again</span>` : html`
  <button type="button" class="small" aria-label=${`Bring back ${Key}`}
    @click=${() => bringBack(Key, row => row.Key === Key, 1)}>Bring back</button>
  <button type="button" class="small" @click=${() => bringBackMany(folder, ModifyIndex)}>All of this delete</button>`;

const table = new Table({
  label: 'Deleted keys', key: 'Key',
  columns: [
    column('Key', 'Deleted key', 160, 2, (/** @type {Row} */ row) => toKey(row.Key)),
    column('Time', 'When', 90, 1, (/** @type {Row} */ row) => row.Time ? html`${ago(Date.parse(row.Time))} ago ${writer(row.By)}` : ''),
    numberColumn('ModifyIndex', 'Index', 80),
    actionColumn(230, buttons),
  ],
});

/** @param {string} folder @param {{ rows: Row[], more: boolean, isFiltered: boolean }} read @param {() => void} loadMore */
export const deletedList = (folder, { rows, more, isFiltered }, loadMore) => html`
  <div class="title"><h2>Deleted keys</h2><span class="gap"></span>
    <button type="button" @click=${() => bringBackMany(folder)}>Bring back all</button></div>
  ${rows.some(row => row.Incomplete) ? html`<p class="banner">The history ends with the oldest of these deletes, which may have had
    more keys. A backup has them.</p>` : ''}
  ${table.set(rows)}${isFiltered ? hiddenNotice('key') : ''}
  ${more ? html`<p><button type="button" @click=${loadMore}>More than ${number(rows.length)}: load more</button></p>` : ''}`;
