import assert from 'node:assert/strict';
import { generateKeyPairSync, sign } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { launch, openTab } from '../browser.js';
import { click } from '../checks.js';
import { Cluster, connected, eventually, producerOf } from '../cluster.js';
import { isPresentable } from '../suites/looks.js';

const [username, password, audience] = ['root', 'a password for this test', 'console'];

/**
 * Starts a secured cluster. `tab` belongs to the administrator, and sends an OIDC token as a single sign-on proxy does. `viewer`
 * belongs to a user with a password, who has only the Describe ACLs.
 */
export async function openScene(executable) {
    const { issuer, token } = await startIssuer();
    const settings = {
        'listeners.0.security': 'saslPlaintext',
        'security.administrator.name': username,
        'security.administrator.password': password,
        'security.authorizer': 'acl',
        'admin.oauth.issuer': issuer,
        'admin.oauth.audience': audience,
        'cluster.electionTimeout': '3s',
        'groups.offsets.topic.num.partitions': 1,
        'groups.group.initial.rebalance.delay.ms': 0,
        'transactions.transaction.state.log.num.partitions': 3,
    };
    const [cluster, browser] = await Promise.all([Cluster.start(executable, 3, settings), launch()]);
    const timeouts = { connectionTimeout: 30_000, authenticationTimeout: 30_000 };
    const kafkaAs = (username, password, more) =>
        cluster.kafka({ sasl: { mechanism: 'scram-sha-256', username, password }, ...timeouts, ...more });
    const kafka = kafkaAs(username, password);
    const [admin, producer] = [await connected(kafka.admin()), await producerOf(kafka)];
    const authorization = { Authorization: `Bearer ${token}` };
    const api = (path, body) =>
        eventually(async () => {
            const headers = { ...authorization, 'Content-Type': 'application/json' };
            const response = await fetch(`${cluster.origin()}/api/v1/${path}`, {
                method: body ? 'POST' : 'GET',
                headers,
                body: JSON.stringify(body),
            });
            const result = await response.json();
            assert.ok(response.ok, result.detail);
            return result;
        });
    const send = (topic, messages) => eventually(() => producer.send({ topic, messages }));
    const create = async (topic, messages, layout = { numPartitions: 1, replicationFactor: 3 }) => {
        await eventually(() => admin.createTopics({ topics: [{ topic, ...layout }], waitForLeaders: false }));
        await api(`topics/${topic}/records`);
        await send(topic, messages);
    };

    await api('users', { name: 'viewer', password });
    const resources = Object.entries({ cluster: 'kafka-cluster', topic: '*', group: '*', transactionalId: '*' });
    await api('acls', {
        acls: resources.map(([resourceType, resourceName]) => ({
            principal: 'User:viewer',
            operation: 'describe',
            resourceType,
            resourceName,
        })),
    });
    const tab = await openTab(browser, cluster.origin(), { extraHTTPHeaders: authorization });
    const viewer = await openTab(browser, cluster.origin(), { httpCredentials: { username: 'viewer', password } });
    return { cluster, browser, kafka, kafkaAs, admin, api, create, send, tab, viewer };
}

/** An issuer on loopback, whose keys the brokers find by OIDC discovery. Returns its URL and a token of the administrator. */
async function startIssuer() {
    const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    const keys = [{ ...publicKey.export({ format: 'jwk' }), use: 'sig' }];
    const server = createServer(({ url }, response) =>
        response.end(JSON.stringify(url === '/keys' ? { keys } : { issuer, jwks_uri: `${issuer}/keys` })),
    );
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const issuer = `http://127.0.0.1:${server.address().port}`;
    const claims = { iss: issuer, aud: audience, sub: username, exp: Math.floor(Date.now() / 1000) + 86_400 };
    const content = [{ alg: 'RS256' }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
    return { issuer, token: `${content}.${sign('sha256', Buffer.from(content), privateKey).toString('base64url')}` };
}

export const values = (count) => Array.from({ length: count }, (_, n) => ({ value: `record ${n}` }));

export async function openTransaction(kafka, transactionalId, topic) {
    const producer = await producerOf(kafka, { transactionalId, idempotent: true, maxInFlightRequests: 1, transactionTimeout: 900_000 });
    const transaction = await producer.transaction();
    await transaction.send({ topic, messages: [{ value: `from ${transactionalId}` }] });
    return transaction;
}

/** Fills in the open dialog by the names of its controls. An array lists the check boxes to select. */
export async function fill(tab, fields) {
    for (const [name, value] of Object.entries(fields)) {
        const control = tab.locator(`dialog [name=${name}]`);
        if (Array.isArray(value)) for (const box of value) await tab.locator(`dialog [name=${name}][value=${box}]`).check();
        else if (await control.evaluate((element) => element.tagName === 'SELECT')) await control.selectOption(value);
        else await control.fill(value);
    }
}

export const submitButton = (tab) => tab.locator('dialog button.primary');

export async function submit(tab, fields = {}) {
    await fill(tab, fields);
    await submitButton(tab).click();
}

/** Opens a dialog with this button, and submits it. */
export async function act(tab, button, fields) {
    await click(tab.locator('main'), button);
    await submit(tab, fields);
}

/** Checks the view's accessibility and layout, and keeps a picture in each theme if RAFTLOG_SCREENSHOTS names a folder. */
export async function inspect(tab, name) {
    for (const colorScheme of process.env.RAFTLOG_SCREENSHOTS ? ['dark', 'light'] : []) {
        await tab.emulateMedia({ colorScheme });
        await tab.screenshot({ path: join(process.env.RAFTLOG_SCREENSHOTS, `${name}-${colorScheme}.png`) });
    }
    await isPresentable(tab);
}
