import { html, nothing } from 'lit';
import { customElement, property, state } from 'lit/decorators.js';
import { pollInterval } from '../../api/intervals';
import { Poll } from '../../api/poll';
import type { Partition, Produced, Topic } from '../../api/shapes';
import { renderResponse, dataWarnings } from '../../parts/response';
import { card, figures, link, meter, notice } from '../../parts/blocks';
import { icon } from '../../parts/icons';
import { heading, Page, tabs } from '../../parts/page';
import { numbers, pagedTable, type Table } from '../../parts/table';
import { bytes, count, largest, unknown } from '../../text/format';
import '../configs';
import { ExplainDialog } from '../explain';
import '../groups/list';
import { placement, raftColumns, replicaLegend } from '../partitions';
import '../records/browser';
import { ProduceDialog } from '../records/produce';
import { recordHref } from '../records/record';
import { topicStatus } from './list';
import { remoteColumns, remoteFigures } from './tiering';

@customElement('rl-topic')
export class TopicPage extends Page {
    @property() name = '';
    @property() tab = '';
    @state() private produced?: Produced;

    readonly #topic = new Poll<Topic>(this, () => this.path, { intervalMs: ({ partitions }) => pollInterval.replicas(partitions.length) });

    private get path(): string {
        return `topics/${encodeURIComponent(this.name)}`;
    }

    protected override render() {
        const summary = this.#topic.value?.summary;
        const actions =
            summary && !summary.isInternal
                ? html`<button class="primary" @click=${() => this.produce(summary.partitions)}>${icon('plus')}Produce a record</button>`
                : nothing;
        return [
            heading(this.name, { up: 'Topics', beside: summary && topicStatus(summary), actions }),
            dataWarnings(this.#topic),
            this.produced ? this.receipt(this.produced) : nothing,
            renderResponse(this.#topic, (topic) => [
                figures(
                    ['Records', count(topic.summary.records), 'estimated'],
                    ['Size', bytes(topic.summary.bytes), 'per replica'],
                    ...remoteFigures(topic.partitions),
                    ['Partitions', count(topic.summary.partitions)],
                    ['Replicas', count(topic.summary.replicationFactor)],
                    ['Cleanup', topic.summary.cleanupPolicy ?? unknown],
                ),
                tabs(['topics', this.name], this.tab, ['Records', 'Partitions', 'Groups', 'Configs']),
                this.content(topic),
            ]),
        ];
    }

    private content({ partitions }: Topic) {
        switch (this.tab) {
            case 'partitions':
                return html`
                    ${card('Replica placement', placement(partitions), replicaLegend())}
                    <div class="card">${pagedTable(partitionTable(partitions), partitions)}</div>
                `;
            case 'groups':
                return html`<rl-groups .topic=${this.name}></rl-groups>`;
            case 'configs':
                return html`<rl-configs .owner=${this.path}></rl-configs>`;
            default:
                return html`<rl-records .topic=${this.name} .partitions=${partitions}></rl-records>`;
        }
    }

    private receipt(record: Produced) {
        return notice(
            'good',
            html`
                Produced to partition ${record.partition} at offset ${record.offset}.
                <a href=${recordHref(this.name, record)}>Show it</a>
            `,
        );
    }

    private async produce(partitions: number): Promise<void> {
        const dialog = new ProduceDialog(this.name, partitions);
        await dialog.show();
        this.produced = dialog.produced;
        await this.#topic.refresh();
    }
}

function partitionTable(partitions: readonly Partition[]): Table<Partition> {
    const most = largest(partitions, (one) => one.bytes);
    return {
        label: 'Partitions',
        key: (one) => one.partition,
        sort: 'partition',
        columns: [
            {
                title: 'Partition',
                cell: ({ topic, partition }) => link(String(partition), ['topics', topic], { partition }),
                sort: 'partition',
                order: (one) => one.partition,
            },
            ...raftColumns,
            { title: 'Start offset', cell: (one) => one.startOffset ?? unknown, classes: 'number minor' },
            {
                title: 'End offset',
                cell: (one) => one.endOffset ?? unknown,
                sort: 'end',
                order: (one) => one.endOffset,
                classes: 'number minor',
            },
            numbers('Size', (one) => one.bytes, {
                sort: 'bytes',
                classes: 'minor',
                cell: (one) => meter(bytes(one.bytes), one.bytes, most),
            }),
            ...remoteColumns(partitions),
            { title: 'Diagnosis', cell: explainButton },
        ],
    };
}

function explainButton({ topic, partition }: Partition) {
    const explain = () => new ExplainDialog(`Partition ${topic}/${partition}`, ['partitions', topic, partition]).show();
    return html`<button class="link" aria-label="Explain partition ${partition}" @click=${explain}>Explain</button>`;
}
