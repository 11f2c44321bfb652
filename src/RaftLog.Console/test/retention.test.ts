import { expect, test } from 'vitest';
import { groupOf, showPage, textOf } from './groups';

function listOf(type: string) {
    return { items: [{ ...groupOf(type), members: 0, topics: ['mails'], isNearRetention: true }], total: 1, missing: [] };
}

test.each(['rl-queues', 'rl-groups'])('%s does not predict that retention deletes the records of a queue', async (tag) => {
    const text = textOf(await showPage(tag, listOf('share')));
    expect(text).toContain('Old unfinished records');
    expect(text).not.toContain('Near retention');
});

test('a consumer group is near retention', async () => {
    expect(textOf(await showPage('rl-groups', listOf('consumer')))).toContain('Near retention');
});
