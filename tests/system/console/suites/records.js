import assert from 'node:assert/strict';
import { check, click, column, hasColumn, sees, withhold } from '../checks.js';
import { eventually, producerOf } from '../cluster.js';
import { firstOrderAt, markup, oddGroup } from '../data.js';

export async function records({ tab, kafka, admin, send }) {
    const beginsAt = (offset) => eventually(async () => assert.equal((await column(tab, 'Records', 'Offset'))[0], offset));
    const enter = async (label, text) => {
        await tab.getByLabel(label, { exact: true }).fill(text);
        await tab.keyboard.press('Enter');
    };
    const open = (offset) => click(tab, `Offset ${offset} of partition 0`);
    const value = tab.getByRole('group', { name: 'Value', exact: true });
    const valueIs = (text) => eventually(async () => assert.equal(await value.textContent(), text));
    const hasNoMarkup = async () => assert.equal(await tab.locator('#injected, main img, main script').count(), 0);

    await check('records: newest first, page by page, oldest first', tab, async () => {
        await tab.go('topics/orders');
        await beginsAt('119');
        await click(tab, 'Next');
        await beginsAt('69');
        await click(tab, 'Previous');
        await beginsAt('119');
        await tab.getByLabel('Show').selectOption('oldest');
        await beginsAt('0');
    });

    await check("records: from an offset, and from a time in the browser's zone", tab, async () => {
        await tab.getByLabel('Show').selectOption('offset');
        await enter('Offset', '42');
        await beginsAt('42');
        await tab.getByLabel('Show').selectOption('time');
        const inIndia = new Date(firstOrderAt + (30 + 330) * 60_000).toISOString().slice(0, 16);
        await tab.getByLabel('Time', { exact: true }).fill(inIndia);
        await beginsAt('30');
        await sees(tab, inIndia.replace('T', ' '));
    });

    await check('records: a search finds one, and its link leads to it', tab, async () => {
        await tab.go('topics/orders');
        await enter('Search keys, values and headers', 'no such thing');
        await sees(tab, 'Searched 120 records');
        await enter('Search keys, values and headers', 'needle');
        await hasColumn(tab, 'Records', 'Key', ['order-7']);
        await open(7);
        await click(tab, 'Link to this record', 'link');
        await tab.reload();
        await valueIs('{\n  "n": 7,\n  "item": "Needle"\n}');
    });

    await check('records: new ones appear by themselves', tab, async () => {
        await tab.go('topics/greetings');
        await hasColumn(tab, 'Records', 'Value', ['hello']);
        await send('greetings', [{ value: 'again' }]);
        await hasColumn(tab, 'Records', 'Value', ['again', 'hello']);
    });

    await check('records: a quiet topic is not read again and again', tab, async () => {
        await tab.go('topics/orders');
        await beginsAt('119');
        let reads = 0;
        const count = (request) => (reads += request.url().includes('/records?'));
        tab.on('request', count);
        for (let look = 0; look < 4; look++) await tab.waitForResponse('**/topics/orders');
        tab.off('request', count);
        assert.ok(reads <= 1, `${reads} reads, of which an election may cause one`);
    });

    await check('records: an open record stays visible when an in-flight poll completes', tab, async () => {
        await tab.go('topics/greetings');
        await hasColumn(tab, 'Records', 'Value', ['again', 'hello']);
        const newer = Array.from({ length: 50 }, () => ({ value: 'newer' }));
        const release = await withhold(tab, /records\?/, {
            cause: () => send('greetings', [{ value: 'new' }]),
            first: () => send('greetings', newer),
        });
        await open(0);
        await valueIs('hello');
        await Promise.all([tab.waitForEvent('requestfinished', (request) => request.url().includes('/records?')), release()]);
        await tab.waitForResponse('**/topics/greetings');
        await hasColumn(tab, 'Records', 'Value', ['again', 'hello']);
        await open(0);
        await tab.getByRole('heading', { level: 1 }).click();
        await beginsAt('52');
    });

    await check('records: live mode continues if the linked record is no longer on the first page', tab, async () => {
        await tab.go('topics/greetings?open=0-0');
        await beginsAt('52');
        await send('greetings', [{ value: 'newest' }]);
        await beginsAt('53');
    });

    await check('records: the page says that an open transaction holds them back', tab, async () => {
        await eventually(() =>
            admin.createTopics({ topics: [{ topic: 'ledger', numPartitions: 1, replicationFactor: 3 }], waitForLeaders: false }),
        );
        const transaction = await eventually(async () => {
            const producer = await producerOf(kafka, { transactionalId: 'clerk', transactionTimeout: 600_000, maxInFlightRequests: 1 });
            const begun = await producer.transaction();
            await begun.send({ topic: 'ledger', messages: [{ value: 'pending' }] });
            return begun;
        });
        await tab.go('topics/ledger');
        await sees(tab, 'Records after the last stable offset');
        await transaction.commit();
        await hasColumn(tab, 'Records', 'Value', ['pending']);
        await tab.getByText('An open transaction holds back').waitFor({ state: 'detached' });
    });

    await check('records: an abandoned search does not delay the next', tab, async () => {
        await tab.go('topics/orders');
        await beginsAt('119');
        // Requests are given up after a while in any case.
        await tab.evaluate(() => (AbortSignal.timeout = () => new AbortController().signal));
        await withhold(tab, /search=hay/, { cause: () => enter('Search keys, values and headers', 'hay') });
        await enter('Search keys, values and headers', 'needle');
        await hasColumn(tab, 'Records', 'Key', ['order-7']);
        await tab.waitForURL(/q=needle/);
        await tab.reload();
    });

    await check('records: HTML in a key, a value and a header stays text', tab, async () => {
        await tab.go('topics/oddities?from=oldest');
        await open(0);
        await valueIs(markup);
        assert.deepEqual(await tab.locator('.headers code').allTextContents(), [markup, markup]);
        assert.equal((await column(tab, 'Records', 'Key'))[0], markup);
        await hasNoMarkup();
    });

    await check('records: JSON keeps its numbers and its order, bytes are hex, nothing is invisible', tab, async () => {
        assert.deepEqual((await column(tab, 'Records', 'Value')).slice(2, 6), ['00 ff 41 42', 'null', 'empty', 'a\\u202eb\\u001b[31m']);
        await open(1);
        await valueIs('{\n  "id": 9007199254740993,\n  "2": 1.10,\n  "1": [],\n  "note": "a, \\"b\\": {c}"\n}');
        await open(2);
        await valueIs(`000000  ${'00 ff 41 42'.padEnd(47)}  ..AB`);
        await click(tab, 'Text');
        await valueIs('\\u0000\ufffdAB');
    });

    await check('records: a large one is loaded in full when it is opened', tab, async () => {
        await open(6);
        await sees(value, /^ü{100000}the end$/);
    });

    await check('names of groups and clients stay text, too', tab, async () => {
        await tab.go('groups');
        await click(tab, oddGroup, 'link');
        await hasColumn(tab, 'Offsets', 'Committed', ['115']);
        assert.equal(await tab.getByRole('heading', { level: 1 }).textContent(), oddGroup);
        await hasNoMarkup();
        await tab.go('groups/watchers');
        await hasColumn(tab, 'Members', 'Client', [markup]);
        await hasNoMarkup();
    });
}
