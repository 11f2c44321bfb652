import { openTab } from '../browser.js';
import { check, hasColumn, sees } from '../checks.js';
import { Cluster, connected } from '../cluster.js';
import { longTopic } from '../data.js';
import { isPresentable } from './looks.js';

/** The mirrors page, on a broker that mirrors another. */
export async function mirrors({ browser, executable }) {
    const source = await Cluster.start(executable, 1);
    const target = await Cluster.start(executable, 1, {
        'mirrorSources.0.name': 'old',
        'mirrorSources.0.bootstrapServers': source.address(),
    });
    const tab = await openTab(browser, target.origin());
    const admin = await connected(source.kafka().admin());
    await admin.createTopics({ topics: [{ topic: longTopic, numPartitions: 2 }] });

    await check("a mirror's page shows its topics, and then its problem", tab, async () => {
        await tab.go('mirrors');
        await sees(tab, /No mirrors/);
        await fetch(`${target.origin()}/api/v1/mirrors/old/start`, {
            method: 'POST',
            headers: { 'Content-Type': 'application/json' },
            body: '{}',
        });
        await hasColumn(tab, 'Topics of old', 'State', ['Copying']);
        await hasColumn(tab, 'Topics of old', 'Lag', ['0']);
        await admin.deleteTopics({ topics: [longTopic] });
        await sees(tab, /The source does not have the topic/);
        await hasColumn(tab, 'Topics of old', 'Lag', ['–']);
        await isPresentable(tab);
    });

    await admin.disconnect();
    await tab.close();
    await Promise.all([source.crash(1), target.crash(1)]);
}
