import assert from 'node:assert/strict';
import { check, click, hasColumn, sees } from '../checks.js';
import { fill, inspect, submit } from '../management/scene.js';

/** Finding a record of a serializer that escapes its JSON, and producing further records from it. */
export async function resend({ tab, cluster, admin, send }) {
    const escaped = '{"name":"M\\u00FCller","age":41}';
    await admin.createTopics({ topics: [{ topic: 'people', numPartitions: 3, replicationFactor: 3 }], waitForLeaders: false });
    await send('people', [
        { partition: 2, key: 'm', value: escaped, headers: { trace: Buffer.from([255]) } },
        { partition: 2, key: 'o', value: '{"name":"Other","age":9}' },
    ]);
    const stored = async () =>
        (await (await fetch(`${cluster.origin()}/api/v1/topics/people/records?partition=2&order=oldest`)).json()).items;

    await check('escaped JSON is shown, searched and filtered as text', tab, async () => {
        await tab.go(`topics/people?q=${encodeURIComponent('"name": "müller"')}`);
        await hasColumn(tab, 'Records', 'Value', ['{"name":"Müller","age":41}']);
        await tab.go('topics/people');
        await tab.getByLabel('Field filter').fill('age<10');
        await tab.keyboard.press('Enter');
        await hasColumn(tab, 'Records', 'Key', ['o']);
    });

    await check('a record is sent again with its bytes, and its key gets a tombstone', tab, async () => {
        await tab.go('topics/people?partition=2&from=offset&at=0&open=2-0');
        await sees(tab.locator('rl-record'), '"Müller"');
        await inspect(tab, 'record');
        await click(tab, 'Send again');
        await submit(tab);
        await sees(tab, 'Sent a copy to partition 2.');
        await click(tab, 'Send a tombstone');
        await submit(tab);
        await sees(tab, 'Sent a tombstone to partition 2.');
        await click(tab, 'Produce a record');
        await tab.getByLabel('Send a tombstone: a key without a value').check();
        await fill(tab, { key: 'o', partition: '2' });
        await inspect(tab, 'tombstone');
        await submit(tab);
        await sees(tab, 'Produced to partition 2 at offset 4.');

        const contents = (await stored()).map(({ key, value, headers }) => ({ key, value, headers }));
        assert.deepEqual(contents.slice(2), [contents[0], ...contents.slice(0, 2).map(({ key }) => ({ key, value: null, headers: [] }))]);
    });
}
