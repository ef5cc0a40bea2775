// Do we still hear each other? The other datacenters, and the clusters that are peers of this one.
import { datacenter, facts, get, post } from '../core/api.js';
import { command, copyButton, show } from '../core/dialog.js';
import { number } from '../core/format.js';
import { html } from '../core/html.js';
import { rank, status } from '../core/icons.js';
import { ago, failed, plainTable, Reading, worst } from '../core/parts.js';
import { go, link, linkIn } from '../core/router.js';
import { allDatacenters, copiedKeys, readCopiedKeys, readDatacenters } from './datacenters.js';

/** The state of a stream changes without an event that could tell. */
const period = 3000;
const shapes = { ACTIVE: 'passing', FAILING: 'critical', PENDING: 'unknown', ESTABLISHING: 'unknown', DELETING: 'left', TERMINATED: 'left' };
let datacenters, keys, peers;

/** What has to happen next. The side that was given the token knows the other one's id. */
export const nextStep = peer => ({
  PENDING: peer.PeerID ? 'The token was not accepted. Establish the peering again, with a new token.' : 'The other side must establish the peering with the token from here.',
  ESTABLISHING: 'Connects to the other side.',
  FAILING: `The other side is silent. ${peer.StreamStatus.LastError ?? ''}`,
  DELETING: 'It and the services from there are being removed.',
  TERMINATED: 'The other side has ended the peering. Delete it here, too.',
})[peer.State];

export const shape = peer => status(shapes[peer.State], peer.State.toLowerCase());

/** A time that never came is null, or in the year 1. */
export function lastContact({ StreamStatus: stream }) {
  const at = Math.max(...[stream.LastHeartbeat, stream.LastReceive, stream.LostAt].map(time => Date.parse(time) || 0));
  return at > 0 ? html`${ago(at)} ago` : 'none yet';
}

export const readPeers = ({ signal, redraw }) => new Reading(async () => datacenter.isLocal ? get('peerings', { signal }) : [], redraw).every(period, signal);

export const titleOf = (name, found = []) => ({ name, bad: found.filter(peer => peer.State === 'FAILING').length, status: worst(found.map(peer => shapes[peer.State])) });

/** The endpoints of peering ignore the datacenter (datacenters 2.6). */
export const elsewhere = () => html`<p class="dim">Only the agents of ${datacenter.name} show and change its peers. <a href=${linkIn({ dc: facts.datacenter }, 'peers')}>Peers of ${facts.datacenter}</a></p>`;

/** Asks for the fields of a request and sends it. A refusal stays in the dialog, with what was typed. Returns the answer. */
function submit(title, path, body, more) {
  let failure, isBusy = false;
  return show(title, (close, draw) => {
    const send = async () => {
      isBusy = true;
      draw();
      try { close(await post(path, body)); } catch (refusal) { [failure, isBusy] = [refusal, false]; draw(); }
    };
    return html`<div class="stack" @input=${draw}><label>Name for the other cluster<input autofocus placeholder="east" .value=${body.PeerName} @input=${event => { body.PeerName = event.target.value.trim(); }}></label>${more}</div>
      ${failure ? failed(failure) : ''}${command('POST', path, body)}
      <footer><button type="button" @click=${() => close()}>Cancel</button><button type="submit" class="main" ?disabled=${isBusy} @click=${send}>${isBusy ? 'Waiting...' : title}</button></footer>`;
  });
}

export async function generate({ Name = '', Meta } = {}) {
  const body = { PeerName: Name, Meta };
  const made = await submit('Generate a token', 'peering/token', body, html`<label>Addresses at which it reaches these servers (optional)
    <input placeholder="lb.example:8503" @input=${event => { body.ServerExternalAddresses = event.target.value.split(/[\s,]+/).filter(Boolean); }}></label>`);
  if (!made) return;
  await show(`The token for ${body.PeerName}`, close => html`<p>It is a secret, works once, and is shown only now. In the other cluster, choose Peers, then "Establish with a token".</p>
    <pre class="output secret" tabindex="0">${made.PeeringToken}</pre><footer><button type="button" @click=${() => close()}>Close</button>${copyButton(made.PeeringToken, 'Copy the token', 'main')}</footer>`);
  go(link('peers', body.PeerName));
}

export async function establish({ Name = '', Meta } = {}) {
  const body = { PeerName: Name, Meta, PeeringToken: '' };
  const field = html`<label>Token that the other cluster generated<textarea rows="5" spellcheck="false" @input=${event => { body.PeeringToken = event.target.value.replace(/\s/g, ''); }}></textarea></label>`;
  if (await submit('Establish', 'peering/establish', body, field)) go(link('peers', body.PeerName));
}

const row = peer => html`<tr><td>${shape(peer)}</td><td><a href=${link('peers', peer.Name)}>${peer.Name}</a></td><td>${peer.State.toLowerCase()}</td><td>${lastContact(peer)}</td>
  <td>${number(peer.StreamStatus.ImportedServices?.length ?? 0)}</td><td>${number(peer.StreamStatus.ExportedServices?.length ?? 0)}</td><td class="dim note">${nextStep(peer)}</td></tr>`;

const allPeers = found => html`${found.length
  ? plainTable(['', 'Peer', 'State', 'Last contact', 'Imported', 'Exported', 'Note'], found.toSorted((a, b) => rank(shapes[a.State]) - rank(shapes[b.State])).map(row))
  : html`<p class="dim">No other cluster is a peer of this one. One side generates a token, and the other establishes the peering with it.</p>`}
  <p class="title"><button type="button" @click=${() => generate()}>Generate a token</button><button type="button" @click=${() => establish()}>Establish with a token</button></p>`;

export const page = {
  topics: () => ['peers'],
  title: () => titleOf('Peers and datacenters', peers.value),
  enter: place => { [datacenters, keys, peers] = [readDatacenters(place), readCopiedKeys(place), readPeers(place)]; },
  view: ({ topic }) => html`<h1>Peers and datacenters</h1><section class="card"><h2>Datacenters</h2>${datacenters.view('datacenters', allDatacenters)}</section>${copiedKeys(keys)}
    <section class="card"><h2>Peers</h2>${datacenter.isLocal ? peers.follow(topic('peers')).view('peers', allPeers) : elsewhere()}</section>`,
};
