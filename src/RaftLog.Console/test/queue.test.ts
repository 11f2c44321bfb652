import { expect, test, vi } from 'vitest';
import { groupOf, openDialog, positionOf, showPage, textOf } from './groups';

const positions = [positionOf('mails', 0, 3)];

test.each([
    ['share', 'a start offset'],
    ['consumer', 'a committed offset'],
])('the reset preview of a %s group names partitions without %s', async (type, offset) => {
    const partition = { partition: 1, before: null, after: '2', startOffset: '0', lagBefore: null, lagAfter: 0, skipped: 0, repeated: 0 };
    const dialog = await openDialog(groupOf(type, positions), 'Reset offsets', { obstacle: null, partitions: [partition] });
    await vi.waitFor(() => expect(textOf(dialog)).toContain(`2 records will not be read in partitions without ${offset}.`));
});

test('the partitions of a queue name the columns that restart at a leader change', async () => {
    const page = await showPage('rl-group', groupOf('share', positions));
    expect(textOf(page)).toContain('redelivered and dead-lettered since the last leader change');
});
