// Requests to the agent. Every request of a page goes through here: token, datacenter, errors with the server's own text.

/** What the agent tells the page in the index document. */
export const facts = JSON.parse(document.getElementById('facts').textContent);

/** Where the API is. */
export const root = new URL(`${facts.apiRoot}v1/`, document.baseURI);
const storageKey = 'praetor-token';
const listeners = new Set();
let secret = sessionStorage.getItem(storageKey) ?? '';

/** An answer that is no success. Its message is the server's text. */
export class ApiError extends Error {
  constructor(status, text, path, index) {
    super(text || `status ${status}`);
    Object.assign(this, { status, path, index });
  }

  /** True if the token does not exist (any longer). */
  get isUnknownToken() { return this.status === 403 && /ACL not found/.test(this.message); }
}

/** The token in use; empty for none. */
export const token = {
  get secret() { return secret; },
  /** Uses another token in this tab. It is kept over a reload unless a setting turns that off. */
  use(next, isKept = true) {
    if (next === secret) return;
    secret = next;
    if (next && isKept) sessionStorage.setItem(storageKey, next);
    else sessionStorage.removeItem(storageKey);
    for (const listener of listeners) listener(next);
  },
  /** Calls back when the token changes. */
  onChange(listener) { listeners.add(listener); },
  /** Called when the agent does not know the token in use (any longer). */
  onUnknown() {},
};

/** The datacenter that the page shows, and the names of all. While it shows all at once, requests go to that of this agent. */
export const datacenter = {
  name: facts.datacenter, isAll: false, known: [facts.datacenter],
  /** Endpoints below agent/ ignore the datacenter, so they act on what is shown only if this is true. */
  get isLocal() { return this.name === facts.datacenter; },
};

/** True if a node of the shown datacenter is the agent that serves this page. */
export const isThisAgent = node => datacenter.isLocal && node === facts.node;

/** A path without a query, for the datacenter of this agent whatever the page shows. */
export const local = path => `${path}?dc=${encodeURIComponent(facts.datacenter)}`;

/** The same for the primary. A copy has other indexes, so what is written there with cas must be read there. */
export const ofPrimary = path => `${path}?dc=${encodeURIComponent(facts.primaryDatacenter)}`;

/** The newest write of this tab, as arguments of asCurl. */
export const writes = { last: null };

/** Without a leader everything stays readable, from what this server has. */
export const reads = { areStale: false };

/** Builds the address of an endpoint, with the datacenter if it is another one and the path names none. */
export function address(path) {
  const url = new URL(path, root);
  if (!datacenter.isLocal && !url.searchParams.has('dc')) url.searchParams.set('dc', datacenter.name);
  return url;
}

/** Encodes a name that stands in a path: each part between slashes by itself. */
export const inPath = name => name.split('/').map(encodeURIComponent).join('/');

/** The reads of the open page that have no answer yet: `{path, cancel}`. */
export const unanswered = new Set();

/** Asks the agent and returns the answer. Throws an ApiError for anything but a success. */
export async function ask(method, path, { body, signal, headers = {} } = {}) {
  // The agent redirects a path with an empty part, and the browser would follow it to other keys.
  if (/^kv\/([^?]*\/)?\//.test(path)) throw new ApiError(400, 'A name with an empty part has no address. Use a transaction.', path);
  const url = address(path);
  if (method === 'GET' && reads.areStale) url.searchParams.set('stale', '');
  const given = secret ? { 'X-Consul-Token': secret, ...headers } : headers;
  const byHand = new AbortController(), entry = { path, cancel: () => byHand.abort() };
  if (method === 'GET' && signal) unanswered.add(entry);
  let answer;
  try {
    answer = await fetch(url, { method, body, signal: signal && AbortSignal.any([signal, byHand.signal]), headers: given, cache: 'no-store' });
  } catch (failure) {
    if (byHand.signal.aborted) throw new ApiError(0, 'Cancelled before the agent answered.', path);
    if (failure.name === 'AbortError') throw failure;
    throw new ApiError(0, 'The agent does not answer.', path);
  } finally {
    unanswered.delete(entry);
  }
  if (method !== 'GET' && !/^internal\/|explain$/.test(path)) writes.last = [method, url.href, body];
  if (answer.ok) return answer;
  const text = (await answer.text()).trim();
  if (method === 'GET' && /No cluster leader/.test(text) && !url.searchParams.has('stale')) {
    return ask(method, path + (path.includes('?') ? '&stale' : '?stale'), { signal, headers });
  }
  const failure = new ApiError(answer.status, text, path, Number(answer.headers.get('X-Consul-Index')) || undefined);
  // A local token is unknown in other datacenters, and still valid here.
  if (failure.isUnknownToken && secret && (url.searchParams.get('dc') ?? facts.datacenter) === facts.datacenter && !headers['X-Consul-Token']) token.onUnknown();
  throw failure;
}

/** Flags of keys have 64 bits, and those of locks use them. A number would round them. */
const exactFlags = (name, value, context) => /^flags$/i.test(name) && value > Number.MAX_SAFE_INTEGER && context ? JSON.rawJSON(context.source) : value;

/** Reads JSON. Large flags stay exact when they are written again. */
export const parse = text => JSON.parse(text, /"flags":\s*\d{16}/i.test(text) ? exactFlags : undefined);

/** The flags of a key as digits. */
export const flagsOf = entry => JSON.stringify(entry?.Flags ?? 0);

const json = async answer => {
  const text = await answer.text();
  return text ? parse(text) : null;
};

/** Reads JSON. */
export const get = (path, options) => ask('GET', path, options).then(json);

/** Reads JSON with the index and whether entries are hidden from the token. */
export async function read(path, options) {
  const answer = await ask('GET', path, options);
  return { value: await json(answer), index: Number(answer.headers.get('X-Consul-Index')), isFiltered: answer.headers.get('X-Consul-Results-Filtered-By-ACLs') === 'true' };
}

/** Writes; an object becomes JSON, text and files are sent as they are. */
const write = method => (path, body, options) =>
  ask(method, path, { ...options, body: body === undefined || typeof body === 'string' || body instanceof Blob ? body : JSON.stringify(body) }).then(json);
export const put = write('PUT');
export const post = write('POST');
export const del = write('DELETE');

/** A text as one word of a shell. */
export const quote = text => `'${String(text).replaceAll("'", "'\\''")}'`;

/** The same request as a command line that works when pasted. */
export function asCurl(method, path, body) {
  const data = body === undefined ? '' : body instanceof Blob ? `--data-binary ${quote(`@${body.name}`)}` : `--data-raw ${quote(typeof body === 'string' ? body : JSON.stringify(body))}`;
  const parts = ['curl', method === 'GET' ? '' : `-X ${method}`, facts.aclsEnabled ? '-H "X-Consul-Token: $CONSUL_HTTP_TOKEN"' : '', data];
  return [...parts.filter(Boolean), quote(address(path).href)].join(' ');
}
