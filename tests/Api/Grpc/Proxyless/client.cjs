// A gRPC client for RealClient.cs. Each line of input asks for calls, and one line of output counts their answers.
const readline = require("node:readline");
const grpc = require("@grpc/grpc-js");

require("@grpc/grpc-js-xds").register();

const clients = new Map();
const same = bytes => bytes;

function call(order) {
    if (!clients.has(order.target)) clients.set(order.target, new grpc.Client(order.target, grpc.credentials.createInsecure()));
    const metadata = new grpc.Metadata();
    for (const [name, value] of Object.entries(order.metadata)) metadata.set(name, value);
    return new Promise(resolve => clients.get(order.target).makeUnaryRequest(
        order.method, same, same, Buffer.alloc(0), metadata, {},
        (error, answer) => resolve(error ? grpc.status[error.code] : answer.toString())));
}

async function main() {
    for await (const line of readline.createInterface({ input: process.stdin })) {
        const order = JSON.parse(line);
        const answers = {};
        for (let i = 0; i < order.count; i++) {
            const answer = await call(order);
            answers[answer] = (answers[answer] ?? 0) + 1;
        }
        console.log(JSON.stringify(answers));
    }
    process.exit(0);
}

main();
