import { html } from 'lit';
import { customElement, property } from 'lit/decorators.js';
import { pathOf } from '../../api/client';
import type { Backup, BackupPartition } from '../../api/shapes';
import { card, commandLine, empty, figures, filterBox, partitionName, status } from '../../parts/blocks';
import { heading, Page } from '../../parts/page';
import { dataWarnings, renderResponse } from '../../parts/response';
import { numbers, pagedTable, type Table } from '../../parts/table';
import { parameter } from '../../shell/route';
import { visible } from '../../text/decode';
import { bytes, count, plural, sum, timestamp, unknown } from '../../text/format';
import { StoreRead } from './store';

const nameOf = ({ topic, partition }: BackupPartition) => `${topic}-${partition}`;

const partitions: Table<BackupPartition> = {
    label: 'Partitions',
    key: nameOf,
    sort: '-problem',
    columns: [
        { title: 'Partition', cell: partitionName, sort: 'name', order: nameOf, classes: 'fill' },
        { title: 'Start offset', cell: (one) => one.startOffset, classes: 'number minor' },
        { title: 'End offset', cell: (one) => one.endOffset, classes: 'number minor' },
        numbers('Lag at restore point', (one) => (one.time === null ? null : one.pendingRecords), { sort: 'pending', classes: 'minor' }),
        numbers('Size', (one) => one.bytes, { sort: 'bytes', classes: 'minor', cell: (one) => bytes(one.bytes) }),
        { title: 'Restore point', cell: ({ time }) => (time ? timestamp(time).slice(0, 19) : unknown), classes: 'minor quiet' },
        {
            title: 'Problem',
            cell: problemOf,
            sort: 'problem',
            order: (one) => 2 * one.problems.length + Number(one.time === null),
            classes: 'prose',
        },
    ],
    empty: empty('No partition matches'),
};

/** The contents of one backup, as the object store has them. */
@customElement('rl-backup')
export class BackupPage extends Page {
    @property() name = '';

    readonly #backup = new StoreRead<Backup>(this, () => pathOf('backups', this.name));

    protected override render() {
        return [
            heading(this.name, { up: 'Backups', actions: this.#backup.refreshButton() }),
            dataWarnings(this.#backup),
            renderResponse(this.#backup, content),
        ];
    }
}

function content(backup: Backup) {
    const search = parameter('q').trim().toLowerCase();
    const rows = backup.partitions.filter((one) => nameOf(one).toLowerCase().includes(search));
    return html`
        ${verdict(backup)}
        ${figures(
            ['Partitions', count(backup.partitions.length)],
            ['Size', bytes(sum(backup.partitions, (one) => one.bytes))],
            ['Users', count(backup.users)],
            ['ACLs', count(backup.acls)],
        )}
        <div class="toolbar">${filterBox('Search partitions')}</div>
        <div class="card">${pagedTable(partitions, rows, backup)}</div>
    `;
}

function verdict({ id, time, problems, partitions }: Backup) {
    const total = problems.length + new Set(partitions.flatMap((one) => one.problems)).size;
    const absent = partitions.filter((one) => one.time === null).length;
    const text = html`
        <div class="verdict">
            ${problems.map((problem) => html`<p class="bad">${visible(problem)}</p>`)}
            <p>
                The metadata is from ${timestamp(time).slice(0, 19)}.
                ${absent > 0 ? `The backup lacks ${plural(absent, 'partition')}.` : ''} Records that were written after a partition's restore point are neither in the backup nor counted here. This page checks the presence and size of each object.
                If this is the cluster's own backup, verify its checksums and upload the missing records with:
            </p>
            ${commandLine('raftlog cluster backup')}
            <p>To verify the checksums of another cluster's backup, run this command on an empty cluster:</p>
            ${commandLine(`raftlog cluster restore --from ${id} --dry-run`)}
        </div>
    `;
    return card('Objects', text, total === 0 ? status('good', 'Intact') : status('bad', plural(total, 'problem')));
}

function problemOf({ problems, time }: BackupPartition) {
    if (problems.length > 0) return html`<span class="bad">${visible(problems.join(' '))}</span>`;
    return time === null ? html`<span class="warn">Not in the backup, so it is restored empty.</span>` : '';
}
