// What is done with a whole folder of keys: save, import, copy, move, delete.
import { asCurl, datacenter, del, flagsOf, get, inPath, parse, put, quote, read } from '../core/api.js';
import { confirmOutdated } from '../core/conflict.js';
import { attempt, commandLine, confirm, download as saveFile, say, show } from '../core/dialog.js';
import { count, someOf } from '../core/format.js';
import { html } from '../core/html.js';

const pageSize = 1000;
/** A transaction may have 128 operations and 512 KB; moving a key takes three. */
const mostKeys = 42, mostCharacters = 400_000;

/** All entries below a folder, page by page. Keys may be deleted meanwhile. */
async function* entriesBelow(folder, dc = datacenter.name) {
  for (let after = ''; ;) {
    const page = await get(`kv/${inPath(folder)}?recurse&limit=${pageSize}&after=${encodeURIComponent(after)}&dc=${dc}`).catch(failure => { if (failure.status === 404) return []; throw failure; });
    yield* page;
    if (page.length < pageSize) return;
    after = page.at(-1).Key;
  }
}

/** Saves entries in the format of "kv export". */
export async function download(folder, entries = entriesBelow(folder)) {
  const saved = await Array.fromAsync(entries, each => ({ key: each.Key, flags: each.Flags, value: each.Value ?? '' }));
  saveFile(`${folder.replaceAll('/', '-') || 'all-'}keys.json`, JSON.stringify(saved, null, '\t'), 'application/json');
  return saved.length;
}

/** The entries of some rows of a folder. */
export async function* entriesOf(rows, dc = datacenter.name) {
  for (const { folder, id, name, isFolder } of rows) {
    // Browsers resolve these in an address, which would then name other keys.
    if (/^\.\.?$/.test(name)) throw new Error(`A browser cannot read "${id}". Use the command line.`);
    yield* isFolder ? entriesBelow(folder + id, dc) : await get(`kv/${inPath(folder + id)}?dc=${dc}`);
  }
}

/** Deletes some rows of a folder: exactly the versions that are in the saved copy. */
export async function removeRows(rows) {
  const dc = datacenter.name, entries = await attempt(() => Array.fromAsync(entriesOf(rows)));
  if (!entries || dc !== datacenter.name) return;
  const what = count(entries.length, 'key');
  const text = html`<p>${someOf(rows.map(row => row.folder + row.id))}. A copy is saved to a file first.</p>
    ${entries.some(each => each.Session) ? html`<p class="banner bad">Sessions hold some of them. Deleting breaks those locks.</p>` : ''}
    ${commandLine(rows.map(row => asCurl('DELETE', `kv/${inPath(row.folder + row.id)}${row.isFolder ? '?recurse' : ''}`)).join(' && '))}`;
  if (!await confirm({ title: `Delete ${what}?`, action: `Delete ${what}`, typed: what, text }) || dc !== datacenter.name) return;
  await download('selected/', entries);
  await attempt(() => inTransactions(entries.map(({ Key, ModifyIndex }) => [{ KV: { Verb: 'delete-cas', Key, Index: ModifyIndex } }])), `${what} deleted.`, { request: null });
}

/** Deletes a folder with its final slash: without it, "app" would take "apple" along. Returns true if it is gone. */
export async function remove(folder) {
  const list = () => read(`kv/${inPath(folder)}?keys`), seen = await attempt(list), keys = seen?.value.length;
  if (!keys) return false;
  const path = `kv/${inPath(folder)}?recurse`;
  if (!await confirm({ title: `Delete ${folder}?`, action: `Delete ${count(keys, 'key')}`, typed: folder, request: ['DELETE', path], text: html`<p>${count(keys, 'key')} below this folder. A copy is saved to a file first.</p>` })) return false;
  // The deletion of a prefix has no cas, so the index of the folder is compared before the copy is made.
  const now = await attempt(list), text = ({ value, index }) => [`last changed at index ${index}`, ...value].join('\n');
  if (!now || now.index !== seen.index && !await confirmOutdated(folder, 'Delete', text(seen), text(now))) return false;
  return !!(await attempt(() => download(folder)) && await attempt(() => del(path), `${folder} is deleted.`));
}

/** Sends writes in transactions that are small enough. Each happens whole or not at all. `orElse` gets those of a refused one. */
export async function inTransactions(writes, afterEach = () => {}, orElse) {
  // The person can choose another datacenter meanwhile.
  const path = `txn?dc=${datacenter.name}`;
  let batch = [], size = 0;
  async function send() {
    try {
      if (batch.length) await put(path, batch.flat());
      afterEach(batch.length);
    } catch (failure) {
      if (!orElse || ![403, 409, 413].includes(failure.status)) throw failure;
      await orElse(batch.flat());
    }
    batch = [];
    size = 0;
  }
  for await (const operations of writes) {
    const characters = operations.reduce((sum, { KV }) => sum + (KV.Value?.length ?? 0), 0);
    if (batch.length === mostKeys || size + characters > mostCharacters) await send();
    batch.push(operations);
    size += characters;
  }
  await send();
}

/** What all keys begin with. A file has whole names, which need not be in the open folder. */
const commonFolder = keys => keys.reduce((folder, key) => {
  while (!key.startsWith(folder)) folder = folder.replace(/[^/]*\/$/, '');
  return folder;
}, keys[0].replace(/[^/]*$/, ''));

/** Reads a file of "kv export" and shows what it would change before it writes. */
export async function upload(file) {
  const entries = parse(await file.text());
  if (!Array.isArray(entries) || !entries.length || !entries.every(each => typeof each?.key === 'string')) throw new Error(`${file.name} has no keys in the format of "kv export".`);
  const known = new Map();
  for await (const each of entriesBelow(commonFolder(entries.map(entry => entry.key)))) known.set(each.Key, each);
  const differs = ({ key, value, flags }) => (known.get(key).Value ?? '') !== value || flagsOf(known.get(key)) !== flagsOf({ Flags: flags });
  const fresh = entries.filter(each => !known.has(each.key)), changed = entries.filter(each => known.has(each.key) && differs(each));
  const written = [...fresh, ...changed], leased = changed.map(each => each.key).filter(key => known.get(key).Lease);
  if (!await confirm({ title: 'Import keys?', action: `Write ${count(written.length, 'key')}`, text: html`<p>${count(fresh.length, 'new key')}, ${changed.length} changed, ${entries.length - written.length} the same.</p>
    ${leased.length ? html`<p class="banner">The import ends the lease of ${count(leased.length, 'key')}, which will then stay for good: ${someOf(leased)}</p>` : ''}
    ${changed.some(each => known.get(each.key).Session) ? html`<p class="banner bad">Sessions hold some of them. Writing breaks those locks.</p>` : ''}<p class="command"><code>praetor kv import -datacenter=${datacenter.name} ${quote(`@${file.name}`)}</code></p>` })) return;
  await attempt(() => inTransactions(written.map(({ key, value, flags }) => [{ KV: { Verb: 'cas', Index: known.get(key)?.ModifyIndex ?? 0, Key: key, Value: value, Flags: flags } }])), `${count(written.length, 'key')} written.`, { request: null });
}

/** A move for the shell, with a transaction for each key. */
function asCommand(folder, to, isCopy) {
  const operations = `{Verb: "check-not-exists", Key: $key}, {Verb: "set", Key: $key, Value, Flags}${isCopy ? '' : ', {Verb: "delete-cas", Key, Index: .ModifyIndex}'}`;
  const program = `.[] | select(${isCopy ? '' : '.Session or '}.Lease | not) | ($to + (.Key | ltrimstr($from))) as $key | [{KV: (${operations})}]`;
  return `${asCurl('GET', `kv/${inPath(folder)}?recurse`)} -fsS | jq -c --arg from ${quote(folder)} --arg to ${quote(to)} ${quote(program)}`
    + ` | while read -r each; do printf %s "$each" | ${asCurl('PUT', 'txn', new File([], '-'))} -fsS -o /dev/null || break; done`;
}

/** Asks for another name of a folder, and moves or copies its keys there. Keys that a session holds stay, because a move would break their locks. Returns the new name if all went well. */
export async function move(folder) {
  let to = folder, isCopy = false;
  const asFolder = () => to.replace(/\/*$/, '/'), isPossible = () => to && !asFolder().startsWith(folder);
  const isSure = await show(`Move or copy ${folder}`, (close, draw) => html`<label>New name<input .value=${to} autofocus @input=${event => { to = event.target.value; draw(); }}></label>
    <label><input type="checkbox" @change=${event => { isCopy = event.target.checked; draw(); }}>Keep the old keys, too</label>
    <p class="dim">Keys with a lease${isCopy ? '' : ' or a lock'} are left out: their owners go on using the old names.</p>
    ${isPossible() ? html`${commandLine(asCommand(folder, asFolder(), isCopy))}<p class="dim">The command needs jq; before version 1.7 it rounds large flags.</p>` : ''}
    <footer><button type="button" @click=${() => close(false)}>Cancel</button><button type="button" class="main" ?disabled=${!isPossible()} @click=${() => close(true)}>Continue</button></footer>`);
  if (!isSure) return undefined;
  to = asFolder();
  const held = [], leased = [], progress = say('Working...', { isKept: true });
  let done = 0;
  async function* writes() {
    for await (const { Key, Value, Flags, ModifyIndex, Session, Lease } of entriesBelow(folder)) {
      // A transaction would make it permanent (leases 1).
      if (Lease) { leased.push(Key); continue; }
      if (Session && !isCopy) { held.push(Key); continue; }
      const target = to + Key.slice(folder.length);
      yield [{ KV: { Verb: 'check-not-exists', Key: target } }, { KV: { Verb: 'set', Key: target, Value, Flags } }, ...isCopy ? [] : [{ KV: { Verb: 'delete-cas', Key, Index: ModifyIndex } }]];
    }
  }
  try {
    await inTransactions(writes(), keys => { done += keys; progress.update(`${count(done, 'key')} so far...`); });
    say(`${count(done, 'key')} ${isCopy ? 'copied' : 'moved'} to ${to}${held.length ? `. Held by sessions, and therefore still here: ${someOf(held)}` : ''}`
      + (leased.length ? `. Left out for their leases: ${someOf(leased)}` : ''), { isKept: held.length + leased.length > 0 });
    return to;
  } catch (failure) {
    say(`${count(done, 'key')} ${isCopy ? 'copied' : 'moved'}, then it stopped; each of the others is in one of the two folders. Do it again for those in ${folder}. ${failure.message}`, { isError: true });
    return undefined;
  } finally {
    progress.end();
  }
}
