// Can I lose another server?
import { address, ask, datacenter, del, facts, get, post, put, token } from '../core/api.js';
import { inspect } from '../core/archive.js';
import { Edit } from '../core/conflict.js';
import { attempt, confirm, download as saveFile, show } from '../core/dialog.js';
import { bytes, count, exact, number, span } from '../core/format.js';
import { html } from '../core/html.js';
import { status } from '../core/icons.js';
import { ago, Reading, toNode } from '../core/parts.js';
import { can } from '../core/rights.js';
import { redraw as drawAgain } from '../core/store.js';

let readings = {};
/** The health of servers changes without an event that could tell. */
const period = 2000;

/** 429 with a body means that a server is not healthy, not that the request failed. */
const health = signal => fetch(address('operator/autopilot/health'), { signal, headers: token.secret ? { 'X-Consul-Token': token.secret } : {} })
  .then(async answer => answer.ok || answer.status === 429 ? answer.json() : Promise.reject(new Error(await answer.text())));

async function lead(server) {
  const path = `operator/raft/transfer-leader?id=${server.ID}`;
  if (await confirm({ title: `Make ${server.Name} the leader?`, action: 'Make leader', request: ['POST', path], text: 'Writes wait for a moment.' })) await attempt(() => post(path), `${server.Name} leads.`);
  readings.health.start();
}

async function remove(server, servers) {
  const left = servers.filter(each => each.Voter && each.ID !== server.ID), path = `operator/raft/peer?id=${server.ID}`;
  const hasMajority = left.filter(each => each.Healthy).length > left.length / 2;
  if (await confirm({ title: `Remove ${server.Name} from the servers?`, action: 'Remove', request: ['DELETE', path], typed: hasMajority ? undefined : server.Name,
    text: hasMajority ? `The cluster then has ${count(left.length, 'voter')}.` : 'Without it, the healthy servers have no majority: the cluster would stop writing.' })) await attempt(() => del(path), `${server.Name} is removed.`);
  readings.health.start();
}

/** 99 of 100 syncs of the log are done in this time. From 25 ms on, all writes wait noticeably for the disk. */
const slowDisk = 25;
const disk = ms => ms === undefined ? '' : ms < slowDisk ? `${ms} ms` : html`<b class="warn">${ms} ms, slow</b>`;

/** Who leads or led, and how far the log is. */
const leadership = ({ leader, leaderSince, formerLeader, term, commit }) => html`<p>${leader ? html`Leader ${leader}${leaderSince ? html` for ${ago(leaderSince)}` : ''}` : formerLeader ? `The last leader was ${formerLeader}` : 'The last leader is not known'}${term ? `, term ${number(term)}, commit ${number(commit)}` : ''}.</p>`;

/** What every token may know. */
const basics = cluster => cluster && readings.health.failure ? html`<p>Voters: ${cluster.servers.filter(each => each.voter).map(each => each.name).join(', ')}.</p>` : '';

const servers = cluster => readings.health.view('servers', found => html`<p>${found.FailureTolerance > 0 ? `The cluster can lose ${count(found.FailureTolerance, 'more server')}.` : found.Servers.length === 1 ? 'This is the only server: while it is down, nothing can be written.' : html`<b class="warn">The cluster can lose no server.</b>`}</p>
  <div class="scroll"><table class="plain-table"><thead><tr><td></td><th>Server</th><th>Role</th><th>Last contact</th><th>Behind</th><th>Version</th><th>Stable for</th><th title="99 of 100 writes were on disk in this time, over the last minutes">Disk</th><td></td></tr></thead><tbody>${found.Servers.toSorted((a, b) => a.Name.localeCompare(b.Name)).map(server => html`<tr><td>${status(server.Healthy ? 'passing' : 'critical')}</td><td>${toNode(server.Name)}</td>
    <td>${server.Leader ? 'leader' : server.Voter ? 'voter' : 'non-voter'}</td>
    <td>${server.Leader ? '-' : server.LastContact.replace(/\.\d+/, '')}</td>
    <td>${server.Leader || !server.LastIndex ? '-' : number(Math.max(...found.Servers.map(each => each.LastIndex)) - server.LastIndex)}</td>
    <td title=${`API of Consul ${server.Version}`}>${server.PraetorVersion || `API ${server.Version}`}</td>
    <td>${server.StableSince ? span((Date.now() - Date.parse(server.StableSince)) / 1000) : ''}</td>
    <td>${disk(cluster?.servers.find(each => each.name === server.Name)?.disk)}</td>
    <td>${server.Leader ? '' : html`<button type="button" class="small" ?disabled=${!datacenter.isLocal || !server.Healthy} title=${datacenter.isLocal ? null : `Only at an agent of ${datacenter.name}`} @click=${() => lead(server)}>Make leader</button> <button type="button" class="small danger" @click=${() => remove(server, found.Servers)}>Remove</button>`}</td></tr>`)}</tbody></table></div>`);

/** Changes the key that all nodes use, in the order in which no message is lost: the next step waits until every node has the key. */
const rotate = () => show('Change the encryption key', close => {
  let step = 0, key = btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(32))));
  // The list is new before success is reported: else the next click could meet the wrong key.
  const send = (method, text) => attempt(async () => { await ask(method, 'operator/keyring', { body: JSON.stringify({ Key: key }) }); await readings.keyring.start(); }, text);
  const steps = [['Install the new key on all nodes', () => send('POST', 'Every node has the new key.')], ['Use it for all messages', () => send('PUT', 'The new key is in use.')]];
  return html`<p>Two steps. Afterwards remove the old key from the list.</p><label>New key, 32 random bytes<input class="mono" .value=${key} @change=${event => { key = event.target.value.trim(); }}></label>
    <footer><button type="button" autofocus @click=${() => close()}>Close</button>${steps.map(([title, run], i) => html`<button type="button" class=${i ? 'main' : ''} ?disabled=${i > 0} @click=${async event => {
      const button = event.currentTarget;
      if (!await run()) return;
      step = i + 1;
      button.disabled = true;
      if (step === steps.length) close(); else button.nextElementSibling.disabled = false;
    }}>${title}</button>`)}</footer>`;
});

async function removeKey(key) {
  if (await confirm({ title: 'Remove this key?', action: 'Remove', text: 'Nodes that still use it are no longer understood.' })) await attempt(() => ask('DELETE', 'operator/keyring', { body: JSON.stringify({ Key: key }) }), 'The key is removed.');
  readings.keyring.start();
}

const keyring = () => readings.keyring.view('encryption keys', pools => !pools.length ? html`<p class="warn">Encryption is off: gossip between nodes can be read and forged by anyone in the network.</p>` : html`${pools.map(pool => html`<p><b>${pool.WAN ? 'Between datacenters' : `In ${pool.Datacenter}`}</b>: ${count(Object.keys(pool.Keys).length, 'key')}, ${count(pool.NumNodes, 'node')}</p>
  <ul class="list">${Object.entries(pool.Keys).map(([key, nodes]) => html`<li><code>${key.slice(0, 6)}...</code> on ${nodes} of ${pool.NumNodes}${pool.PrimaryKeys?.[key] ? html` <span class="tag">in use</span>` : html`<button type="button" class="small danger" @click=${() => removeKey(key)}>Remove this key</button>`}</li>`)}</ul>`)}
  <p><button type="button" @click=${rotate}>Change the key</button></p>`);

/** When certificates end, as `[whose, time]`. One that is missing or hidden from the token has no line. */
async function certificateEnds(signal) {
  const read = (isThere, path) => isThere && get(path, { signal }).catch(() => null);
  const [metrics, mesh] = await Promise.all([read(datacenter.isLocal && await can('agent', 'read', facts.node), 'agent/metrics'),
    read(facts.connectEnabled, 'connect/ca/roots')]);
  const left = metrics?.Gauges?.find(each => each.Name.endsWith('agent.tls.cert.expiry'))?.Value;
  return [[`The TLS certificate of ${facts.node}`, Date.now() + left * 1000],
    ['The root certificate of the mesh', Date.parse(mesh?.Roots?.find(each => each.Active)?.NotAfter)]].filter(([, end]) => end);
}

const certificates = () => readings.certificates.value?.map(([whose, end]) => html`<p>${whose} ${end < Date.now()
  ? html`<b class="bad">has expired</b>` : `expires in ${span((end - Date.now()) / 1000)},`} on ${exact(end).slice(0, 10)}.</p>`) ?? '';

/** Zones and upgrade migrations are features of Consul Enterprise. */
const fieldsOf = found => Object.entries(found).filter(([name]) => !/Index$|Zone|Upgrade/.test(name));

/** Writes all settings, because those that are left out would fall back to their defaults. */
function editAutopilot(found) {
  const path = 'operator/autopilot/configuration';
  const versionOf = ({ CreateIndex, ModifyIndex: index, ...value }) => ({ index, value });
  const edit = new Edit('Autopilot', versionOf(found), () => get(path).then(versionOf));
  let wanted = { ...edit.seen.value };
  const set = (name, { target }) => {
    const typed = typeof found[name] === 'number' ? Number(target.value) : target.value.trim();
    wanted[name] = target.type === 'checkbox' ? target.checked : typed;
  };
  return show('Autopilot', (close, draw) => {
    const save = async () => {
      const write = () => edit.save(index => put(`${path}?cas=${index}`, wanted));
      if (!await attempt(write, 'The settings of autopilot are changed.')) return draw();
      close();
      return readings.autopilot.start();
    };
    return html`${fieldsOf(wanted).map(([name, value]) => typeof value === 'boolean'
      ? html`<label><input type="checkbox" .checked=${value} @change=${event => set(name, event)}>${name}</label>`
      : html`<label>${name}<input .value=${String(value)} @input=${event => set(name, event)}></label>`)}
      ${edit.view(() => wanted, value => { wanted = { ...value }; draw(); }, draw)}
      <footer><button type="button" autofocus @click=${() => close()}>Cancel</button>
      <button type="button" class="main" @click=${save}>Save</button></footer>`;
  });
}

/** Servers that have never had a leader wait for each other. */
const unformed = alive => html`<p><b class="bad">No cluster has formed yet: ${count(alive.length, 'server has', 'servers have')} met${alive[0]?.Tags.expect ? `, and ${alive[0].Tags.expect} are expected` : ''}.</b></p>
  <p>Start the others with <code>-retry-join ${alive[0]?.Addr ?? 'ADDRESS'}</code> and the same <code>-bootstrap-expect</code>.</p>`;

/** Without a leader only gossip tells which voters are there. It does not know all of them after a restart. */
function leaderless({ signal, redraw }, cluster) {
  readings.members ??= new Reading(() => get(datacenter.isLocal ? 'agent/members' : 'agent/members?wan=1', { signal }), redraw).every(period, signal);
  return readings.members.view('members', found => {
    const alive = found.filter(each => each.Tags?.role === 'consul' && each.Tags.dc === datacenter.name && each.Status === 1), voters = cluster.servers.filter(each => each.voter);
    if (!voters.length) return unformed(alive);
    const isThere = ({ name }) => alive.some(each => [name, `${name}.${datacenter.name}`].includes(each.Name) || `${each.Addr}:${each.Tags.port}` === name);
    return html`<p><b class="bad">${count(voters.filter(isThere).length, 'server')} of ${voters.length} can be reached${cluster.seesAll ? '' : ', as far as your token sees'}; a leader needs ${Math.floor(voters.length / 2) + 1}.</b></p>
      <ul class="list">${voters.map(each => html`<li>${status(isThere(each) ? 'passing' : cluster.seesAll ? 'failed' : 'unknown')} ${each.name} ${each.candidate && html`<span class="tag">candidate</span>`}</li>`)}</ul>
      <p>Start the missing ones again: their data directories bring them back. Only if a majority is lost for good, stop the others, list them in <code>raft/peers.json</code> of each data directory, and start them. That can lose writes.</p>`;
  });
}

async function download() {
  const answer = await attempt(() => ask('GET', 'snapshot'));
  if (!answer) return;
  saveFile(`praetor-${new Date().toISOString().slice(0, 19).replaceAll(':', '')}.snap`, await answer.blob());
}

/** How much of an archive is sent; null while there is no restore. */
let sending = null;

/** Sends an archive. Unlike fetch, this kind of request tells how far it is. */
const upload = file => new Promise((done, fail) => {
  const request = new XMLHttpRequest(), tell = next => { sending = next; drawAgain(); };
  request.open('PUT', address('snapshot'));
  if (token.secret) request.setRequestHeader('X-Consul-Token', token.secret);
  request.upload.onprogress = ({ loaded }) => tell({ sent: loaded, size: file.size });
  request.onloadend = () => {
    tell(null);
    if (request.status === 200) done(request.responseText);
    else fail(new Error(request.responseText.trim() || 'The agent does not answer.'));
  };
  tell({ sent: 0, size: file.size });
  request.send(file);
});

const progress = ({ sent, size }) => html`<label>${bytes(sent)} of ${bytes(size)} sent${sent < size ? '' : '; the servers are replacing the state'}<progress max=${size} value=${sent < size && sent}></progress></label>`;

/** The answer to an archive of Consul's: what was carried over, and what was not. */
const showImport = report => show('Imported from Consul', close => html`<div class="text">${[['Left out', report.LeftOut], ['Needs attention', report.Attention], ['Changed', report.Changed], ['Carried over', report.Imported]]
  .filter(([, notes]) => notes.length).map(([title, notes]) => html`<h3>${title}</h3><ul>${notes.map(note => html`<li>${note.What}: ${number(note.Count)} <span class="dim">${note.Names.join(', ')}</span></li>`)}</ul>`)}</div>
  <footer><button type="button" autofocus @click=${() => close(true)}>Close</button></footer>`);

/** Says what is in the file and what it takes the place of. Nothing is sent before that is confirmed. */
async function restore(input, now) {
  const [file] = input.files;
  // The same file can be chosen again.
  input.value = '';
  const found = file && await attempt(() => inspect(file));
  if (!found) return;
  const text = html`<div class="stack"><p>Everything in ${datacenter.name} is replaced by the snapshot: keys, services, sessions, access control.</p>
    <dl class="facts"><dt>File</dt><dd>${file.name}, ${bytes(file.size)}</dd><dt>Saved</dt><dd>${found.time ? html`${exact(found.time)}, ${span((Date.now() - found.time) / 1000)} ago` : 'at an unknown time'}</dd>
      <dt>State</dt><dd>index ${number(found.index)}, term ${number(found.term)}, ${bytes(found.size)}, version ${found.version}</dd>
      <dt>Replaces</dt><dd>${now ? `index ${number(now.index)}` : 'the state of now'}${now?.keys === undefined ? '' : `: ${count(now.keys, 'key')}, ${count(now.services, 'service')}, ${count(now.nodes, 'node')}, ${count(now.sessions, 'session')}`}</dd></dl></div>`;
  if (await confirm({ title: 'Replace the whole state?', action: 'Restore', typed: 'restore', request: ['PUT', 'snapshot', file], text })) await attempt(() => upload(file).then(report => { if (report) showImport(JSON.parse(report)); }), 'The state is restored.', { request: ['PUT', 'snapshot', file] });
}

export const page = {
  title: () => ({ name: 'Operator' }),
  enter: ({ signal, redraw }) => {
    readings = { health: new Reading(() => health(signal), redraw).every(period, signal), keyring: new Reading(() => get('operator/keyring', { signal }).catch(failure => /Keyring is empty/.test(failure.message) ? [] : Promise.reject(failure)), redraw), autopilot: new Reading(() => get('operator/autopilot/configuration', { signal }), redraw) };
    readings.certificates = new Reading(() => certificateEnds(signal), redraw);
  },
  view: ({ topic, signal, redraw }) => html`<h1>Operator</h1><section class="card"><h2>Servers</h2>${topic('cluster').value && leadership(topic('cluster').value)}${topic('cluster').value?.leader === '' ? leaderless({ signal, redraw }, topic('cluster').value) : [basics(topic('cluster').value), servers(topic('cluster').value)]}</section>
    <section class="card"><h2>Encryption between nodes</h2>${keyring()}${certificates()}</section>
    <section class="card"><h2>Autopilot</h2>${readings.autopilot.view('settings', found => html`<dl class="facts">${fieldsOf(found).map(([name, value]) => html`<dt>${name}</dt><dd>${String(value) || '-'}</dd>`)}</dl><p><button type="button" @click=${() => editAutopilot(found)}>Change</button></p>`)}</section>
    <section class="card"><h2>Snapshot</h2><p><button type="button" @click=${download}>Save to a file</button> <label class="button">Restore from a file<input type="file" class="hidden" ?disabled=${sending} @change=${event => restore(event.target, topic('cluster').value)}></label></p>
      ${sending && progress(sending)}
      <p class="dim">It contains all secrets of this datacenter.</p></section>`,
};
