import { expect, test, vi } from 'vitest';
import type { Position } from '../src/api/shapes';
import { groupOf, openDialog, positionOf, textOf } from './groups';

const positions = [positionOf('mails', 0, 1000), positionOf('mails', 1, 200), positionOf('texts', 0, 1)];
const notStarted: Position = { ...positionOf('mails', 2, 0), committedOffset: null, lag: null, lagRange: { min: 0, max: 5000 } };
const leaderless: Position = { ...notStarted, endOffset: null, lagRange: { min: 0, max: null } };

test.each([
    ['abandons 1,201 unfinished records.', positions],
    ['abandons 1,201 unfinished records.', [...positions, notStarted]],
    ['abandons at least 1,201 unfinished records.', [...positions, leaderless]],
    ['abandons an unknown number of unfinished records.', [leaderless]],
    ['abandons no unfinished records.', [positionOf('mails', 0, 0)]],
])('deleting a queue %s (%#)', async (expected, partitions) => {
    expect(textOf(await openDialog(groupOf('share', partitions), 'Delete'))).toContain(expected);
});

test("deleting a queue's offsets counts the selected topic", async () => {
    const dialog = await openDialog(groupOf('share', positions), 'Delete offsets');
    expect(textOf(dialog)).toContain('abandons 1,200 unfinished records.');
    const select = dialog.querySelector('select')!;
    select.value = 'texts';
    select.dispatchEvent(new Event('input', { bubbles: true }));
    await vi.waitFor(() => expect(textOf(dialog)).toContain('abandons 1 unfinished record.'));
});

test.each(['Delete', 'Delete offsets'])('%s names the config of a share group', async (label) => {
    const text = textOf(await openDialog(groupOf('share', positions), label));
    expect(text).toContain('share.auto.offset.reset');
    expect(text).not.toContain('committed');
});

test.each(['Delete', 'Delete offsets'])('%s names the config of a consumer', async (label) => {
    const text = textOf(await openDialog(groupOf('consumer', positions), label));
    expect(text).toContain('their auto.offset.reset');
    expect(text).not.toContain('unfinished');
});
