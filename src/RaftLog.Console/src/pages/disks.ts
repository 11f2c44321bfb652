import { html, nothing } from 'lit';
import { customElement } from 'lit/decorators.js';
import { pollInterval } from '../api/intervals';
import { Poll } from '../api/poll';
import type { Disk, DiskHolder, Items, PartialResponse } from '../api/shapes';
import { renderResponse, dataWarnings } from '../parts/response';
import { card, commandLine, empty, meter, partitionLink, status } from '../parts/blocks';
import { whole } from '../parts/completeness';
import { heading, Page } from '../parts/page';
import { table } from '../parts/table';
import { visible } from '../text/decode';
import { bytes, count, largest, plural } from '../text/format';

@customElement('rl-disks')
export class DisksPage extends Page {
    readonly #disks = new Poll<Items<Disk>>(this, () => 'disks', { intervalMs: () => Math.max(5000, pollInterval.sums()) });

    protected override render() {
        return [
            heading('Disks'),
            dataWarnings(this.#disks),
            renderResponse(
                this.#disks,
                ({ items, missing }) => html`<div class="columns narrow">${items.map(diskCard)}${missing.map(unknownDiskCard)}</div>`,
            ),
        ];
    }
}

function unknownDiskCard({ broker, reason }: PartialResponse['missing'][number]) {
    return broker === null ? nothing : card(`Broker ${broker}`, empty('Disk usage is unknown', visible(reason)));
}

function diskCard(disk: Disk) {
    const most = largest(disk.largest, (one) => one.bytes);
    const partitions = table(
        {
            label: `Largest partitions of broker ${disk.broker}`,
            key: (one) => `${one.topic}-${one.partition}`,
            columns: [
                {
                    title: 'Largest partitions',
                    cell: (one) => partitionLink(one),
                    classes: 'fill',
                },
                { title: 'Size', cell: (one) => meter(bytes(one.bytes), one.bytes, most), classes: 'number' },
            ],
        },
        disk.largest,
        whole,
    );
    return card(
        `Broker ${disk.broker}`,
        [usage(disk), holders(disk), partitions],
        disk.isFull ? status('bad', 'Full: writes rejected') : status('good', 'Space available'),
    );
}

function holders({ broker, holders, isFull }: Disk) {
    if (!holders?.length) return nothing;
    return table(
        {
            label: `Holders of broker ${broker}`,
            key: (one) => `${one.kind} ${one.topic}`,
            columns: [{ title: 'Space held by', cell: (one) => holder(one, isFull && one === holders[0]), classes: 'fill' }],
        },
        holders,
        whole,
    );
}

function holder({ description, bytes: size, files, advice, command }: DiskHolder, isOpen: boolean) {
    return html`
        <details class="holder" ?open=${isOpen}>
            <summary><span>${visible(description)}</span><span>${bytes(size)}</span></summary>
            <p class="quiet">${plural(files, 'inode')}. ${visible(advice)}</p>
            ${command ? commandLine(command) : nothing}
        </details>
    `;
}

function usage({ path, totalBytes, freeBytes, totalInodes, freeInodes, logBytes, reserveBytes, isFull }: Disk) {
    if (totalBytes === null || freeBytes === null)
        return html`<p class="usage quiet">${bytes(logBytes)} of logs in memory. They are lost when the broker stops.</p>`;
    const others = Math.max(0, totalBytes - freeBytes - logBytes);
    const share = (part: number, tone: string) => html`<i class=${tone} .style=${`width: ${(100 * part) / totalBytes}%`}></i>`;
    return html`
        <div class="usage">
            <p class="legend">
                <span>
                    <strong class=${isFull ? 'bad' : ''}>${bytes(freeBytes)}</strong>
                    <span class="quiet">free of ${bytes(totalBytes)}</span>
                </span>
            </p>
            <div class="shares">${share(logBytes, 'accent')}${share(others, 'quiet')}</div>
            <p class="legend">
                <span class="state accent"><span>Logs ${bytes(logBytes)}</span></span>
                <span class="state quiet"><span>Other files and reserved blocks ${bytes(others)}</span></span>
            </p>
            ${totalInodes ? html`<p class="quiet">${count(freeInodes)} of ${count(totalInodes)} inodes are free.</p>` : nothing}
            <p class="quiet">Produce requests are rejected when free space is below ${bytes(reserveBytes)}.</p>
            <code class="quiet">${visible(path)}</code>
        </div>
    `;
}
