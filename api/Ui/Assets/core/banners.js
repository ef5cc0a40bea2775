// Says above every page why its rows may be old: no stream, or no leader.
import { datacenter, facts, reads } from './api.js';
import { span } from './format.js';
import { html } from './html.js';
import { linkIn } from './router.js';
import { connection, shownDatacenters, topicIn } from './store.js';

/** A stream that is back within this time is not worth a banner. */
const grace = 5000;
/** Since when this tab has seen no leader, by datacenter. */
const leaderless = new Map();

const age = since => span((Date.now() - since) / 1000);

function silent({ dc, state, since, error }) {
  if (!error && Date.now() - since < grace) return '';
  const isLocal = dc === facts.datacenter;
  return html`<div class="banner bad"><b role="alert">${state === 'denied' ? `${dc} refuses your token.` : `${isLocal && !error ? `The agent ${facts.node}` : dc} does not answer.`}</b>
    ${topicIn(dc, 'cluster').isKnown ? `What you see of it is ${age(since)} old.` : ''} <span class="dim">${error}</span>
    ${isLocal ? '' : html`<a href=${linkIn({ dc: facts.datacenter }, 'peers')}>Which datacenters answer?</a>`}</div>`;
}

function banner(dc) {
  const cluster = topicIn(dc, 'cluster').value;
  if (!cluster || cluster.leader) leaderless.delete(dc);
  else if (!leaderless.has(dc)) leaderless.set(dc, Date.now());
  if (connection(dc).state !== 'live') return silent(connection(dc));
  return leaderless.has(dc) ? html`<div class="banner bad"><b role="alert">No leader${datacenter.known.length > 1 ? ` in ${dc}` : ''}</b> for ${age(leaderless.get(dc))}.
    You see the state as of index ${cluster.index}. Writes wait. <a href=${linkIn({ dc }, 'operator')}>Which servers are missing?</a></div>` : '';
}

/** One banner for each shown datacenter that has trouble. Without a leader, reads become stale. */
export function banners(page) {
  const found = shownDatacenters().map(banner);
  reads.areStale = leaderless.has(datacenter.name);
  if (page !== 'bootstrap' && topicIn(datacenter.name, 'cluster').value?.needsBootstrap) found.push(html`<p class="banner">Access control is on, and has no token yet. <a href=${linkIn({}, 'acls', 'bootstrap')}>Set it up</a></p>`);
  return found;
}

/** True while a banner counts seconds. */
export const isTroubled = () => shownDatacenters().some(dc => leaderless.has(dc) || connection(dc).state !== 'live');
