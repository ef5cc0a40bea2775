// One stream of rows for each datacenter, shared by all tabs. This module runs as a SharedWorker; where there is none, the page runs it itself.
// A tab says which topics it shows, as "datacenter/topic". A stream carries the union, and the newest rows of each are kept, so that a second tab paints at once.

/** Time without a byte after which the connection counts as lost. The agent sends something every 4 s. */
const silence = 10_000;
/** Browsers open six connections to a host. Further datacenters take turns on one, so that pages can still ask. */
const mostOpen = 3, pollPause = 2000;
const longestPause = 10_000;
/** A hidden tab needs no rows; its topics are taken back after this time. */
const hiddenTime = 300_000;

/** The newest rows of a topic. */
class Topic {
  constructor() { Object.assign(this, { index: 0, cols: [], rows: new Map(), value: undefined, error: '' }); }

  /** Takes an event of the agent. */
  apply(index, event) {
    this.error = '';
    this.index = index;
    if ('value' in event) this.value = event.value;
    if (event.cols) this.cols = event.cols;
    if (event.full) this.rows = new Map();
    for (const row of event.rows ?? []) this.rows.set(row[0], row);
    for (const key of event.gone ?? []) this.rows.delete(key);
  }

  /** All that is known, as an event. */
  whole() { return { full: true, cols: this.cols, rows: [...this.rows.values()], value: this.value, index: this.index, error: this.error }; }
}

const sleep = ms => new Promise(done => setTimeout(done, ms));

/** The connection to one datacenter. */
class Stream {
  constructor(live, dc) { Object.assign(this, { live, dc, topics: new Map(), status: { dc, state: 'connecting', since: Date.now(), error: '' }, heardAt: Date.now(), attempt: 0 }); }

  /** Connects again if other topics are needed than before. */
  follow(wanted, isPolled) {
    const joined = JSON.stringify([isPolled, wanted.toSorted()]);
    if (joined === this.joined) return;
    Object.assign(this, { joined, isPolled, topics: new Map(wanted.map(name => [name, this.topics.get(name) ?? new Topic()])) });
    this.abort?.abort();
    if (wanted.length) this.run((this.abort = new AbortController()).signal);
  }

  tell(state, error = '') {
    if (state === this.status.state && error === this.status.error) return;
    this.status = { dc: this.dc, state, error, since: this.heardAt };
    for (const reader of this.live.readers.keys()) reader.postMessage(this.status);
  }

  async run(signal) {
    while (!signal.aborted) {
      const failure = await (this.isPolled ? this.live.inTurn(() => this.read(signal)) : this.read(signal)).catch(thrown => thrown);
      if (signal.aborted) return;
      if (failure || !this.isPolled) this.tell(failure?.status === 403 ? 'denied' : 'reconnecting', failure?.status ? failure.message : '');
      await sleep(Math.min(longestPause, (this.isPolled ? pollPause : 250) * 2 ** this.attempt++) * (0.5 + Math.random() / 2));
    }
  }

  async read(signal) {
    const { url: root, token } = this.live, url = new URL('internal/ui/live', root);
    url.search = new URLSearchParams({ dc: this.dc, ...this.isPolled ? { once: '' } : {} });
    // Always with an index: the name of a key can end in "@1".
    for (const [name, topic] of this.topics) url.searchParams.append('topic', `${name}@${topic.index}`);
    const connection = new AbortController(), end = () => connection.abort();
    let watchdog = setTimeout(end, silence);
    try {
      const answer = await fetch(url, { signal: AbortSignal.any([signal, connection.signal]), headers: token ? { 'X-Consul-Token': token } : {}, cache: 'no-store' });
      if (!answer.ok) throw Object.assign(new Error((await answer.text()).trim()), { status: answer.status });
      this.attempt = 0;
      this.tell('live');
      const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
      for (let rest = ''; ;) {
        const { value, done } = await reader.read();
        if (done || signal.aborted) return;
        this.heardAt = Date.now();
        clearTimeout(watchdog);
        watchdog = setTimeout(end, silence);
        const events = (rest + value).split('\n\n');
        rest = events.pop();
        for (const event of events) this.take(event);
      }
    } finally {
      clearTimeout(watchdog);
      end();
    }
  }

  /** Takes one event in the form of server-sent events. */
  take(text) {
    const fields = {};
    for (const line of text.split('\n')) {
      const at = line.indexOf(': ');
      if (at > 0) fields[line.slice(0, at)] = (fields[line.slice(0, at)] ?? '') + line.slice(at + 2);
    }
    if (!fields.data) return;
    const refusal = fields.event === 'denied' ? JSON.parse(fields.data) : null;
    const name = refusal?.topic ?? fields.event, topic = this.topics.get(name), { dc } = this;
    if (!topic) return;
    // Tabs get the text itself, before it is read here: that is quicker than a copy of ten thousand rows.
    const message = refusal ? { ...refusal, dc, index: topic.index } : { dc, topic: name, text: fields.data, index: Number(fields.id), error: '' };
    for (const [reader, { topics }] of this.live.readers) if (topics.has(`${dc}/${name}`)) reader.postMessage(message);
    if (refusal) topic.error = refusal.error;
    else topic.apply(message.index, JSON.parse(fields.data));
  }
}

const dcOf = wanted => wanted.slice(0, wanted.indexOf('/')), nameOf = wanted => wanted.slice(wanted.indexOf('/') + 1);

/** The streams and their readers. A reader is anything with postMessage. */
export class Live {
  constructor() { Object.assign(this, { readers: new Map(), streams: new Map(), url: '', token: '', timer: 0, turn: Promise.resolve() }); }

  /** Takes a message of a tab. */
  receive(reader, { topics, url = this.url, token = this.token, isGone, isHidden }) {
    const known = this.readers.get(reader) ?? { topics: new Set(), hiddenAt: 0 };
    if (isGone) this.readers.delete(reader);
    else this.readers.set(reader, known);
    if (isHidden !== undefined) known.hiddenAt = isHidden ? Date.now() : 0;
    if (isHidden) setTimeout(() => this.follow(), hiddenTime + 1);
    if (token !== this.token) {
      for (const dc of this.streams.keys()) this.close(dc);
      for (const other of this.readers.keys()) if (other !== reader) other.postMessage({ token });
    }
    Object.assign(this, { url, token });
    for (const added of topics?.filter(each => !known.topics.has(each)) ?? []) {
      const stream = this.streams.get(dcOf(added)), rows = stream?.topics.get(nameOf(added));
      if (stream) reader.postMessage(stream.status);
      if (rows?.index || rows?.error) reader.postMessage({ dc: stream.dc, topic: nameOf(added), ...rows.whole() });
    }
    if (topics) known.topics = new Set(topics);
    clearTimeout(this.timer);
    // Several changes of one moment make one connection.
    this.timer = setTimeout(() => this.follow(), 5);
  }

  close(dc) {
    this.streams.get(dc).follow([]);
    this.streams.delete(dc);
  }

  follow() {
    const isIdle = ({ hiddenAt }) => hiddenAt && Date.now() - hiddenAt > hiddenTime;
    const wanted = Map.groupBy(new Set([...this.readers.values()].flatMap(reader => [...reader.topics].filter(each => !isIdle(reader) || nameOf(each) === 'cluster'))), dcOf);
    for (const dc of this.streams.keys()) if (!wanted.has(dc)) this.close(dc);
    for (const dc of wanted.keys()) if (!this.streams.has(dc)) this.streams.set(dc, new Stream(this, dc));
    [...this.streams.values()].forEach((stream, i) => stream.follow(wanted.get(stream.dc).map(nameOf), i >= mostOpen));
  }

  /** Runs a read after those that came before. */
  inTurn(read) { return this.turn = this.turn.then(read, read); }
}

if (typeof SharedWorkerGlobalScope !== 'undefined' && globalThis instanceof SharedWorkerGlobalScope) {
  const live = new Live();
  globalThis.onconnect = ({ ports: [port] }) => {
    port.onmessage = ({ data }) => live.receive(port, data);
    // A new tab of the same person uses the same token.
    if (live.token) port.postMessage({ token: live.token });
  };
}
