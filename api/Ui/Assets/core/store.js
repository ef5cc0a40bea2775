// What the pages show from the stream: rows as objects, prepared once when they change.
import { datacenter, facts, root, token } from './api.js';
import { Live } from './live.js';
import { look, topics as noticed } from './notify.js';
import { settings } from './settings.js';
import { port as workerPort } from './worker.js';

/** Whether the person has paused what is shown. */
export const display = { isPaused: false };

/** @type {Map<string, {dc: string, state: string, since: number, error: string}>} */
const connections = new Map();

/** State of the stream from a datacenter; `since` is the time of its last sign of life. */
export const connection = (dc = datacenter.name) => connections.get(dc) ?? { dc, state: 'connecting', since: Date.now(), error: '' };

/** The datacenters whose rows the page shows. */
export const shownDatacenters = () => datacenter.isAll ? datacenter.known : [datacenter.name];

/** @type {Map<string, {rows: object[], byKey: Map<any, object>, value: any, cols: string[], index: number, error: string, isKnown: boolean}>} */
const topics = new Map();
const changed = new Set();
let wanted = [];
let frame = 0;
let onChange = () => {};
let port;

/** What is known of a topic in one datacenter. Its rows are objects named by its columns. */
export const topicIn = (dc, name) => topics.get(`${dc}/${name}`) ?? { rows: [], byKey: new Map(), value: undefined, cols: [], index: 0, error: '', isKnown: false };

/** The same with the rows of all datacenters that the page shows. */
export const topic = name => datacenter.isAll ? { ...topicIn(datacenter.name, name), rows: datacenter.known.flatMap(dc => topicIn(dc, name).rows) } : topicIn(datacenter.name, name);

function receive({ data }) {
  if (data.token !== undefined) return token.use(data.token, settings.keepsToken);
  if (data.state && connections.has(data.dc)) connections.set(data.dc, data);
  if (data.state === 'denied' && data.dc === facts.datacenter && token.secret && /ACL not found/.test(data.error)) token.onUnknown();
  if (data.topic) take(data.text ? { ...data, ...JSON.parse(data.text) } : data);
  if (display.isPaused) return;
  // A hidden tab gets no frames, but its title and icon are seen.
  if (document.hidden) flush();
  else frame ||= requestAnimationFrame(flush);
}

function take({ dc, topic: name, full, cols, rows = [], gone = [], value, index, error }) {
  const id = `${dc}/${name}`, known = topicIn(dc, name);
  // It was on its way when the page or the token changed.
  if (!wanted.includes(id) || rows.length && !full && !known.isKnown) return;
  if (cols) known.cols = cols;
  if (full) known.byKey = new Map();
  const now = performance.now();
  for (const row of rows) {
    const object = { dc, unique: `${dc}/${row[0]}` };
    for (let i = 0; i < row.length; i++) object[known.cols[i]] = row[i];
    // The key of an imported row has its peer before the name.
    if (object.peer) object.name &&= object.name.slice(object.peer.length + 2);
    // Lists tint what has just changed.
    object.changedAt = full ? 0 : now;
    object.addedAt = known.byKey.get(row[0])?.addedAt ?? object.changedAt;
    known.byKey.set(row[0], object);
  }
  for (const key of gone) known.byKey.delete(key);
  if (value !== undefined) known.value = value;
  Object.assign(known, { index, error: error ?? '', isKnown: true, rows: known.isKnown ? known.rows : [...known.byKey.values()] });
  topics.set(id, known);
  if (name === 'failing') look(dc, [...known.byKey.values()]);
  changed.add(id);
}

function flush() {
  frame = 0;
  for (const name of changed) {
    const known = topics.get(name);
    if (known) known.rows = [...known.byKey.values()];
  }
  changed.clear();
  onChange();
}

/** Draws the page again, for what arrives beside the stream. */
export const redraw = () => onChange();

/** Pauses what is shown; the rows go on arriving. */
export function pause(isPaused = !display.isPaused) {
  display.isPaused = isPaused;
  flush();
}

/** Asks for the topics of the page that is open. */
export function need(names) {
  // The agent refuses a whole stream for one topic that does not fit on a line.
  const possible = [...new Set([...names, ...noticed()])].filter(name => !/\p{Cc}/u.test(name)).sort();
  const shown = shownDatacenters(), next = shown.flatMap(dc => possible.map(name => `${dc}/${name}`));
  for (const dc of connections.keys()) if (!shown.includes(dc)) connections.delete(dc);
  for (const dc of shown) connections.set(dc, connection(dc));
  if (next.join('\n') === wanted.join('\n')) return;
  wanted = next;
  for (const name of topics.keys()) if (!next.includes(name)) topics.delete(name);
  tell({ topics: next });
}

/** A tab without a token takes that of the other tabs; only signing out takes it from them. */
const tell = message => port.postMessage({ ...message, url: root.href, ...token.secret ? { token: token.secret } : {} });

/** Opens the connection. Calls `listener` once per frame at most. */
export function open(listener) {
  onChange = listener;
  if (workerPort) {
    port = workerPort;
    port.onmessage = receive;
  } else {
    const live = new Live(), reader = { postMessage: data => receive({ data }) };
    port = { postMessage: message => live.receive(reader, message) };
  }
  token.onChange(secret => { topics.clear(); port.postMessage({ token: secret }); });
  document.addEventListener('visibilitychange', () => port.postMessage({ isHidden: document.hidden && !noticed().length }));
  addEventListener('pagehide', () => port.postMessage({ isGone: true }));
  addEventListener('pageshow', event => { if (event.persisted) tell({ topics: wanted }); });
}
