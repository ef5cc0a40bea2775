// The built-in metrics provider: what Envoy's numbers in a Prometheus say about the last 15 minutes.
const window = '[15m]';
const isHttp = protocol => ['http', 'http2', 'grpc'].includes(protocol);
let options;

const labels = pairs => `{${Object.entries(pairs).map(([name, value]) => `${name}=${JSON.stringify(value)}`).join(',')}}`;

async function query(text, parameters = { path: '/api/v1/query' }) {
  const { path, ...more } = parameters;
  const answer = await options.fetch(`${path}?${new URLSearchParams({ query: text, ...more })}`);
  if (!answer.ok) throw new Error(`The metrics store answers with status ${answer.status}: ${(await answer.text()).slice(0, 200)}`);
  const { data } = await answer.json();
  return data.result;
}

const numberOf = ({ value: [, text] }) => Number(text);
const short = value => !Number.isFinite(value) ? '-' : value >= 1e9 ? `${(value / 1e9).toFixed(1)}G` : value >= 1e6 ? `${(value / 1e6).toFixed(1)}M` : value >= 1e3 ? `${(value / 1e3).toFixed(1)}k` : value.toFixed(value < 10 ? 2 : 0);

/** The four numbers of a service or of each neighbour: what each is called, what it means, how it is asked and how it is written. */
const ofRequests = (metric, chosen, by = '') => {
  const sum = (name, more = {}) => `sum${by && ` by (${by})`} (rate(${metric}_${name}${labels({ ...chosen, ...more })}${window}))`;
  const quantile = share => `histogram_quantile(${share}, sum by (le${by && `, ${by}`}) (rate(${metric}_time_bucket${labels(chosen)}${window})))`;
  return [
    ['Requests/s', 'Requests per second', sum('completed'), short],
    ['Failing', 'Percentage of requests that failed', `${sum('xx', { envoy_response_code_class: '5' })} / ${sum('xx')} * 100`,
      value => `${short(value)}%`],
    ['Median', 'Half of the requests are faster', quantile(0.5), value => `${short(value)}ms`],
    ['99 % within', '99 of 100 requests are faster', quantile(0.99), value => `${short(value)}ms`],
  ];
};

const ofConnections = (metric, chosen, by = '') => {
  const sum = name => `sum${by && ` by (${by})`} (rate(${metric}_${name}${labels(chosen)}${window}))`;
  return [
    ['Connections/s', 'New connections per second', sum('total'), short],
    ['Received/s', 'Bytes received per second', sum('rx_bytes_total'), value => `${short(value)}B`],
    ['Sent/s', 'Bytes sent per second', sum('tx_bytes_total'), value => `${short(value)}B`],
    ['No route/s', 'Connections per second without a route', sum('no_route'), short],
  ];
};

const source = (service, datacenter, namespace) => ({ consul_source_service: service, consul_source_datacenter: datacenter, consul_source_namespace: namespace });

/** What is asked about calls to a service itself. */
const ofService = (service, datacenter, namespace, protocol) => isHttp(protocol)
  ? ofRequests('envoy_http_downstream_rq', { ...source(service, datacenter, namespace), envoy_http_conn_manager_prefix: 'public_listener' })
  : ofConnections('envoy_tcp_downstream_cx', { ...source(service, datacenter, namespace), envoy_tcp_prefix: 'public_listener' });

/** Answers without any row are an error that names the question: else nobody finds out why there are no numbers. */
async function stats(questions) {
  const answers = await Promise.all(questions.map(([, , text]) => query(text)));
  if (answers.every(rows => !rows.length)) throw new Error(`The metrics store has no rows for: ${questions[0][2]}`);
  return answers.flatMap((rows, i) => rows.slice(0, 1).map(row => ({ label: questions[i][0], desc: questions[i][1], value: questions[i][3](numberOf(row)) })));
}

async function statsBy(label, questions) {
  const found = {};
  const answers = await Promise.all(questions.map(([, , text]) => query(text)));
  answers.forEach((rows, i) => rows.forEach(row => (found[row.metric[label]] ??= []).push({ label: questions[i][0], desc: questions[i][1], value: questions[i][3](numberOf(row)) })));
  return { stats: found };
}

export const provider = {
  init: given => { options = given; },
  serviceRecentSummaryStats: async (datacenter, namespace, service, protocol) => ({
    stats: await stats(ofService(service, datacenter, namespace, protocol)),
  }),
  upstreamRecentSummaryStats: (datacenter, namespace, service) =>
    statsBy('consul_upstream_service', ofRequests('envoy_http_downstream_rq', { ...source(service, datacenter, namespace), envoy_http_conn_manager_prefix: 'upstream' }, 'consul_upstream_service')),
  downstreamRecentSummaryStats: (datacenter, namespace, service) =>
    statsBy('consul_source_service', ofRequests('envoy_cluster_upstream_rq', { consul_destination_service: service, consul_destination_datacenter: datacenter, consul_destination_namespace: namespace }, 'consul_source_service')),
  async serviceRecentSummarySeries(datacenter, namespace, service, protocol) {
    const [[, title, text]] = ofService(service, datacenter, namespace, protocol);
    const end = Math.floor(Date.now() / 1000);
    const rows = await query(text, { path: '/api/v1/query_range', start: end - 900, end, step: 10 });
    return { unitSuffix: '/s', labels: { all: title }, data: (rows[0]?.values ?? []).map(([time, value]) => ({ time: time * 1000, all: Number(value) })) };
  },
};
