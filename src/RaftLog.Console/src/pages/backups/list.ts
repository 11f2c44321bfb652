import { html, nothing } from 'lit';
import { customElement, property } from 'lit/decorators.js';
import type { Cluster } from '../../api/cluster';
import type { Backups, BackupSummary } from '../../api/shapes';
import { clipped, empty, link, notice, tag } from '../../parts/blocks';
import { withBootstrapServer } from '../../parts/command';
import { heading, Page } from '../../parts/page';
import { dataWarnings, renderResponse } from '../../parts/response';
import { numbers, pagedTable, type Table } from '../../parts/table';
import { visible } from '../../text/decode';
import { timestamp, unknown } from '../../text/format';
import { StoreRead } from './store';

const backups: Table<BackupSummary> = {
    label: 'Backups',
    key: ({ id }) => id,
    columns: [
        { title: 'Backup', cell: ({ id, time }) => (time > 0 ? link(id, ['backups', id]) : clipped(id)), classes: 'fill' },
        { title: 'Metadata written', cell: ({ time }) => (time > 0 ? timestamp(time).slice(0, 19) : unknown), classes: 'minor' },
        numbers('Topics', ({ topics }) => topics, { classes: 'minor' }),
        { title: 'Notes', cell: notesOf, classes: 'prose' },
    ],
    empty: empty('The object store lists no backup', 'To upload all committed records now, run:', 'raftlog cluster backup'),
};

const ownIsAbsent =
    'The object store lists no backup of this cluster. If the cluster has uploaded before, its backup was deleted, or tiering.url and tiering.endpoint do not lead to the store.';

@customElement('rl-backups')
export class BackupsPage extends Page {
    @property({ attribute: false }) cluster!: Cluster;

    readonly #backups = new StoreRead<Backups>(this, () => 'backups');

    protected override render() {
        const failures = this.cluster.overview.value?.problems.filter(({ code }) => code === 'tieringFails') ?? [];
        return html`
            ${heading('Backups', { actions: this.#backups.refreshButton() })} ${dataWarnings(this.#backups)}
            ${failures.map(({ message, advice }) => notice('warn', visible(`${message} ${withBootstrapServer(advice ?? '')}`)))}
            ${this.#backups.value?.items.some(({ isOwn }) => isOwn) === false ? notice('warn', ownIsAbsent) : nothing}
            <div class="card">${renderResponse(this.#backups, (list) => pagedTable(backups, list.items, list))}</div>
        `;
    }
}

function notesOf({ isOwn, isSource, neededBy, continuedIn, takenOverBy, problem, time }: BackupSummary) {
    const line = (text: string, tone = '') => html`<div class=${tone}>${visible(text)}</div>`;
    return [
        isOwn ? tag('This cluster', 'accent') : nothing,
        isSource ? tag('Restored here') : nothing,
        neededBy?.length ? line(`Needed by ${neededBy.join(', ')}. Do not delete it.`) : nothing,
        continuedIn ? line(`Continued in ${continuedIn}.`) : nothing,
        takenOverBy ? line(`Taken over by ${takenOverBy}.`) : nothing,
        problem ? line(problem, 'bad') : nothing,
        time === 0 && !problem
            ? line('Its metadata is missing. To check for lost records, run raftlog cluster backup --quick.', 'warn')
            : nothing,
    ];
}
