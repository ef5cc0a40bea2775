// README's "Five minutes" through a client whose types come from the agent's OpenAPI document. .ci/openapi generates them and runs this.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import createClient from "openapi-fetch";
import type { paths } from "./praetor.js";

const agent = createClient<paths>({ baseUrl: process.argv[2] });

const web = createServer((_, response) => response.end()).listen(0, "127.0.0.1");
await once(web, "listening");
const { port } = web.address() as AddressInfo;

const registered = await agent.PUT("/v1/agent/service/register", {
    body: { Name: "web", Port: port, Address: "127.0.0.1", Check: { HTTP: `http://127.0.0.1:${port}/`, Interval: "1s" } },
});
assert.equal(registered.response.status, 200, registered.error ?? "");

/** Waits with blocking queries until the service has this many passing instances. */
async function passing(count: number, index = 0) {
    while (true) {
        const { data, error, response } = await agent.GET("/v1/health/service/{service}", {
            params: { path: { service: "web" }, query: { passing: true, index, wait: "60s" } },
        });
        assert.ok(data, error ?? "");
        const next = Number(response.headers.get("X-Consul-Index"));
        assert.ok(next > index, "a blocking query has returned without a change");
        index = next;
        if (data.length === count) return { instances: data, index };
    }
}

const healthy = await passing(1);
assert.equal(healthy.instances[0].Service.Port, port);

const dns = await agent.GET("/v1/internal/ui/resolve", { params: { query: { name: "web.service.consul", type: "SRV" } } });
assert.match(dns.data?.answers[0] ?? "", new RegExp(`1 1 ${port} 7f000001.addr.dc1.consul.`));

const failed = passing(0, healthy.index);
web.close();
web.closeAllConnections();
await failed;

const path = { key: "app/color" };
const written = await agent.PUT("/v1/kv/{key}", { params: { path }, body: "blue", bodySerializer: value => value });
assert.equal(written.data, true);
const entry = (await agent.GET("/v1/kv/{key}", { params: { path } })).data?.[0];
assert.ok(typeof entry === "object");
assert.deepEqual([entry.Key, atob(entry.Value ?? "")], ["app/color", "blue"]);

/** Never called: the compiler must refuse each of these requests. */
export function mistakes() {
    // @ts-expect-error A port is a number.
    agent.PUT("/v1/agent/service/register", { body: { Name: "web", Port: "9000" } });
    // @ts-expect-error The agent would take false for yes, and delete the whole prefix.
    agent.DELETE("/v1/kv/{key}", { params: { path, query: { recurse: false } } });
    // @ts-expect-error This route is no blocking query.
    agent.GET("/v1/agent/self", { params: { query: { index: 1 } } });
}
