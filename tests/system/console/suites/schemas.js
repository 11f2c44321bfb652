import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { openTab } from '../browser.js';
import { check, click, sees } from '../checks.js';
import { Cluster } from '../cluster.js';
import { act, fill, inspect, submit, submitButton } from '../management/scene.js';

/** Uses a broker of its own, so that the registry's topic does not change what the other suites count. */
export async function schemas({ browser, executable }) {
    const cluster = await Cluster.start(executable, 1, { 'schemaRegistry.port': 0 });
    const tab = await openTab(browser, cluster.origin());
    const configs = await (await fetch(`${cluster.origin()}/api/v1/brokers/1/configs`)).json();
    const registry = configs.items.find(({ name }) => name === 'raftlog.schema.registry.url').value;
    const post = async (url, body) =>
        assert.ok((await fetch(url, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) })).ok);
    const item = { name: 'item', type: 'string' };
    for (const fields of [[item], [item, { name: 'note', type: 'string', default: '<b>none</b>' }]])
        await post(`${registry}/subjects/typed-value/versions`, { schema: JSON.stringify({ type: 'record', name: 'Order', fields }) });
    await post(`${cluster.origin()}/api/v1/topics`, { name: 'typed' });

    await check('a subject shows the differences between its versions', tab, async () => {
        await tab.go('schemas');
        await tab.getByRole('link', { name: 'typed-value' }).click();
        await sees(tab, 'Changes from version 1 to 2');
        assert.match(await tab.locator('ins').innerText(), /<b>none<\/b>/);
        assert.equal(await tab.locator('del').count(), 0);
        await tab.getByLabel('Show').selectOption('1');
        await tab.getByRole('heading', { name: 'Version 1', exact: true }).waitFor();
    });

    await check('JSON is produced as Avro and shown as JSON', tab, async () => {
        await tab.go('topics/typed');
        await tab
            .getByRole('button', { name: /Produce/ })
            .first()
            .click();
        await tab.locator('dialog [name=value]').fill('{"item":"tea"}');
        await click(tab.getByRole('dialog'), 'Produce');
        await tab.getByText('Show it').click();
        await sees(tab, 'AVRO schema 2');
        await sees(tab, '{"item":"tea","note":"<b>none</b>"}');
    });

    await check('the decoded value is searched and exported', tab, async () => {
        await post(`${cluster.origin()}/api/v1/topics/typed/records`, { value: { text: '{"item":"rum"}' }, valueSubject: 'typed-value' });
        const exported = async (format) => {
            await tab.go(`topics/typed?q=${encodeURIComponent('"item":"rum"')}`);
            const [download] = await Promise.all([tab.waitForEvent('download'), act(tab, 'Export', { format })]);
            return readFileSync(await download.path(), 'utf8');
        };
        const { offset, valueSchemaId, valueDecoded } = JSON.parse(await exported('jsonl'));
        assert.deepEqual([offset, valueSchemaId, valueDecoded], [1, 2, { item: 'rum', note: '<b>none</b>' }]);
        assert.match(await exported('csv'), /,"\{""item"":""rum"",""note"":""<b>none<\/b>""\}",,,"AAAAAAI/);
    });

    await check('a schema is registered only if it is compatible', tab, async () => {
        const withField = (field) => JSON.stringify({ type: 'record', name: 'Order', fields: [item, field] });
        await tab.go('schemas/typed-value');
        await click(tab, 'Register a version');
        await fill(tab, { schema: withField({ name: 'count', type: 'int' }) });
        await sees(tab, /BACKWARD: the new schema \(reader\) cannot read version 2/);
        assert.equal(await submitButton(tab).getAttribute('aria-disabled'), 'true');
        await inspect(tab, 'register-schema');
        await fill(tab, { schema: withField({ name: 'count', type: 'int', default: 1 }) });
        await sees(tab, 'meets the compatibility level');
        await submit(tab);
        await sees(tab, 'Changes from version 2 to 3');

        await tab.go('schemas');
        await click(tab, 'Register a schema');
        await fill(tab, { subject: 'notes-value', schemaType: 'JSON', schema: '{"type": "string"}' });
        await sees(tab, 'meets the compatibility level');
        await submit(tab);
        await tab.getByRole('link', { name: 'notes-value' }).waitFor();
    });
    await tab.close();
}
