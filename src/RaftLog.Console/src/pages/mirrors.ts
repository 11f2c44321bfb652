import { html, nothing } from 'lit';
import { customElement } from 'lit/decorators.js';
import { pollInterval } from '../api/intervals';
import { Poll } from '../api/poll';
import type { Items, Mirror, MirrorProblem, MirrorTopic } from '../api/shapes';
import { card, empty, figures, link, notice, severityTones, status, type Tone } from '../parts/blocks';
import { heading, Page } from '../parts/page';
import { dataWarnings, renderResponse } from '../parts/response';
import { numbers, pagedTable, type Table } from '../parts/table';
import { visible } from '../text/decode';
import { ago, count, duration, words } from '../text/format';

const resourcesShown = 10;

/** A newer broker may report other states. */
const tones: Record<string, Tone> = { failed: 'bad', blocked: 'bad', unknown: 'warn', copying: 'good', promoting: 'accent' };

const stateOf = ({ state }: { state: string }) => status(tones[state] ?? 'quiet', words(state));

const topicsOf = (source: string): Table<MirrorTopic> => ({
    label: `Topics of ${source}`,
    key: ({ name }) => name,
    columns: [
        { title: 'Topic', cell: ({ name }) => link(name, ['topics', name]), classes: 'fill' },
        { title: 'State', cell: stateOf },
        numbers('Partitions', ({ partitionCount }) => partitionCount, { classes: 'minor' }),
        numbers('Lag', ({ lag }) => lag),
        numbers('Behind', ({ lagMs }) => lagMs, { cell: ({ lagMs }) => duration(lagMs), classes: 'minor' }),
    ],
    empty: empty('The mirror has no topics'),
});

@customElement('rl-mirrors')
export class MirrorsPage extends Page {
    readonly #mirrors = new Poll<Items<Mirror>>(this, () => 'mirrors', { intervalMs: pollInterval.sums });

    protected override render() {
        return [
            heading('Mirrors'),
            dataWarnings(this.#mirrors),
            renderResponse(this.#mirrors, (list) =>
                list.items.length > 0
                    ? list.items.map((mirror) => sectionOf(mirror, list))
                    : html`<div class="card">${empty('No mirrors', 'To copy topics from a cluster in mirrorSources, run:', 'raftlog mirror start SOURCE')}</div>`,
            ),
        ];
    }
}

function sectionOf(mirror: Mirror, list: Items<Mirror>) {
    return [
        figures(
            ['Source', mirror.source],
            ['Lag', count(mirror.lag), 'records'],
            ['Behind', duration(mirror.lagMs)],
            ['Checkpoint', mirror.checkpointAt === null ? 'none' : ago(mirror.checkpointAt), 'a failover repeats later work'],
            ['Groups', count(mirror.groups), mirror.groupsCopiedAt === null ? nothing : `copied ${ago(mirror.groupsCopiedAt)}`],
        ),
        mirror.problems.map(noticeOf),
        card(`Topics of ${mirror.source}`, pagedTable(topicsOf(mirror.source), mirror.topics, list), stateOf(mirror)),
    ];
}

function noticeOf({ severity, message, advice, resources }: MirrorProblem) {
    const more = resources.length > resourcesShown ? ` and ${count(resources.length - resourcesShown)} more` : '';
    const subject = resources.length > 0 ? `${resources.slice(0, resourcesShown).join(', ')}${more}: ` : '';
    return notice(severityTones[severity], visible(`${subject}${message} ${advice}`));
}
