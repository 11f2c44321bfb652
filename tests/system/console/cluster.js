import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import kafkajs from 'kafkajs';

/** Brokers as processes, on free ports of the loopback address. They end with this process, however it ends. */
export class Cluster {
    #folder = mkdtempSync(join(tmpdir(), 'raftlog-console-'));
    #processes = new Map();
    #executable;
    #settings;
    #ports;

    /** @param settings Keys of broker.yaml, for all brokers. */
    static async start(executable, size, settings = {}) {
        const cluster = new Cluster();
        const ids = Array.from({ length: size }, (_, i) => i + 1);
        const free = await freePorts(3 * size);
        cluster.#ports = new Map(ids.map((id) => [id, { peer: free.pop(), kafka: free.pop(), admin: free.pop() }]));
        const seeds = ids.map((id) => `${id}@127.0.0.1:${cluster.#ports.get(id).peer}`).join();
        cluster.#settings = { ...(size > 1 && { 'cluster.seeds': seeds }), ...settings };
        cluster.#executable = executable;
        process.on('exit', () => cluster.#end());
        await Promise.all(ids.map((id) => cluster.startBroker(id)));
        return cluster;
    }

    origin(id = 1) {
        return `http://127.0.0.1:${this.#ports.get(id).admin}`;
    }

    address(id = 1) {
        return `127.0.0.1:${this.#ports.get(id).kafka}`;
    }

    /** The brokers' processes, by ascending broker. */
    get pids() {
        return [...this.#processes.values()].map((broker) => broker.pid);
    }

    /** Kafka's protocol is the way by which the tests make data, and see what the console has written. */
    kafka(options = {}) {
        const brokers = [...this.#ports.keys()].map((id) => this.address(id));
        const retry = { retries: 30, initialRetryTime: 50, maxRetryTime: 1000 };
        return new kafkajs.Kafka({ brokers, retry, logLevel: kafkajs.logLevel.NOTHING, ...options });
    }

    /** Resolves when it is ready. A broker keeps its ports and its data over a restart. */
    startBroker(id) {
        const { kafka, admin } = this.#ports.get(id);
        const settings = {
            'node.id': id,
            'node.dataDir': join(this.#folder, `data-${id}`),
            'listeners.0.address': '127.0.0.1',
            'listeners.0.port': kafka,
            'admin.address': '127.0.0.1',
            'admin.port': admin,
            ...this.#settings,
        };
        const broker = spawn(
            this.#executable,
            Object.entries(settings).flatMap(([key, value]) => ['--set', `${key}=${value}`]),
            { cwd: this.#folder },
        );
        this.#processes.set(id, broker);
        let printed = '';
        return new Promise((ready, failed) => {
            for (const stream of [broker.stdout, broker.stderr]) {
                stream.on('data', (text) => {
                    printed = printed.slice(-2000) + text;
                    if (printed.includes('RaftLog is ready')) ready();
                });
            }
            const fail = (how) => failed(new Error(`Broker ${id} ${how}: ${printed}`));
            broker.on('error', failed).on('exit', () => fail('has ended'));
            setTimeout(() => fail('does not get ready'), 120_000).unref();
        });
    }

    async crash(id) {
        const broker = this.#processes.get(id);
        if (broker.kill('SIGKILL')) await once(broker, 'exit');
    }

    #end() {
        for (const broker of this.#processes.values()) broker.kill('SIGKILL');
        rmSync(this.#folder, { recursive: true, force: true, maxRetries: 5 });
    }
}

for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

export async function connected(client) {
    await client.connect();
    return client;
}

export function producerOf(kafka, options = {}) {
    return connected(kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner, ...options }));
}

/** Tries until `attempt` throws nothing, for a minute at most. */
export async function eventually(attempt) {
    for (const deadline = Date.now() + 60_000; ; await pause(100)) {
        try {
            return await attempt();
        } catch (error) {
            if (Date.now() > deadline) throw error;
        }
    }
}

/** Makes a group that has no members, with these offsets for partition 0, 1 and so on. kafkajs has no call for that but on a broker. */
export function commit(kafka, groupId, topic, offsets) {
    return eventually(async () => {
        const coordinator = await (await brokersOf(kafka)).findGroupCoordinator({ groupId });
        const partitions = offsets.map((offset, partition) => ({ partition, offset: String(offset) }));
        await coordinator.offsetCommit({ groupId, groupGenerationId: -1, memberId: '', topics: [{ topic, partitions }] });
    });
}

const connections = new WeakMap();

function brokersOf(kafka) {
    if (!connections.has(kafka)) {
        const create = Object.getOwnPropertySymbols(kafka).find((symbol) => symbol.description === 'private:Kafka:createCluster');
        connections.set(kafka, connected(kafka[create]({ metadataMaxAge: 60_000 })));
    }
    return connections.get(kafka);
}

/** Below the range from which the system takes ports for connections, so that none is taken while its broker is down. */
async function freePorts(count) {
    const servers = [];
    while (servers.length < count) {
        const server = createServer().listen(10_000 + Math.floor(Math.random() * 20_000), '127.0.0.1');
        await once(server, 'listening').then(
            () => servers.push(server),
            () => server.close(),
        );
    }
    const ports = servers.map((server) => server.address().port);
    await Promise.all(servers.map((server) => once(server.close(), 'close')));
    return ports;
}
