import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { check, click, sees, withhold } from '../checks.js';
import { act, inspect, values } from './scene.js';

export async function exports({ tab, create }) {
    const [timestamp, large] = [Date.now(), 'ü'.repeat(100_000)];
    const time = new Date(timestamp).toISOString();
    const mixed = [
        { key: '=1+1', value: 'a, "b"\nc', headers: { trace: Buffer.from([255]) } },
        { key: '', value: Buffer.from([0, 255]) },
        { key: '-5', value: null },
        { value: large },
    ];
    await create('many', values(1200));
    await create(
        'mixed',
        mixed.map((record) => ({ ...record, timestamp: String(timestamp) })),
    );
    await create('headers', [{ value: '', headers: { repeated: Array(101).fill('x') } }]);
    const exported = async (address, fields) => {
        await tab.go(address);
        const [download] = await Promise.all([tab.waitForEvent('download'), act(tab, 'Export', fields)]);
        return readFileSync(await download.path(), 'utf8');
    };
    const parsed = (file) =>
        file
            .trimEnd()
            .split('\n')
            .map((line) => JSON.parse(line));
    const offsets = async (address, fields) => parsed(await exported(address, fields)).map((record) => record.offset);

    await check('export: the filters apply across pages, and the file is in offset order', tab, async () => {
        assert.deepEqual(
            await offsets('topics/many', { limit: '1100' }),
            Array.from({ length: 1100 }, (_, n) => 100 + n),
        );
        await sees(tab, 'Exported 1,100 records to many.jsonl. The limit was reached');
        assert.deepEqual(await offsets('topics/many?from=offset&at=1000&q=99'), [1099, 1199]);
    });

    await check('export: JSON Lines keeps binary, null, empty and large content', tab, async () => {
        const expected = [
            { key: '=1+1', value: 'a, "b"\nc', headers: [{ key: 'trace', valueBase64: '/w==' }] },
            { key: '', valueBase64: 'AP8=' },
            { key: '-5', value: null },
            { key: null, value: large },
        ];
        assert.deepEqual(
            parsed(await exported('topics/mixed')),
            expected.map((content, offset) => ({ topic: 'mixed', partition: 0, offset, timestamp: time, headers: [], ...content })),
        );
    });

    await check('export: CSV quotes text, and keeps it from becoming a formula', tab, async () => {
        assert.deepEqual((await exported('topics/mixed?from=oldest', { format: 'csv', limit: '3' })).split('\r\n'), [
            '\ufefftopic,partition,offset,timestamp,key,value,headers,keyBase64,valueBase64',
            `"mixed",0,0,${time},"'=1+1","a, ""b""\nc","[{""key"":""trace"",""valueBase64"":""/w==""}]",,`,
            `"mixed",0,1,${time},"",,,,"AP8="`,
            `"mixed",0,2,${time},"-5",,,,`,
            '',
        ]);
    });

    await check('export: a record that would be cut fails the export', tab, async () => {
        await tab.go('topics/headers');
        await act(tab, 'Export');
        await sees(tab.getByRole('alert'), 'offset 0 of partition 0 has more than 100 headers');
    });

    await check('export: Cancel aborts the request', tab, async () => {
        await tab.go('topics/many');
        const aborted = tab.waitForEvent('requestfailed', (request) => request.url().includes('scanBytes'));
        await withhold(tab, /scanBytes/, { cause: () => act(tab, 'Export') });
        await Promise.all([aborted, click(tab, 'Cancel')]);
        await click(tab, 'Export');
        await inspect(tab, 'export');
    });
}
