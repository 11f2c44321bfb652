import { html } from 'lit';
import type { Rates } from '../api/history';
import { card } from '../parts/blocks';
import '../parts/chart';
import type { Line } from '../parts/chart';
import { bytes, compact, duration } from '../text/format';

/** Renders the charts of one broker or of the cluster. `more` is shown next to the latency chart's title. */
export function trafficCharts(rates: Rates, more?: unknown) {
    const line = (name: string, of: Parameters<Rates['valuesOf']>[0]): Line => ({ name, values: rates.valuesOf(of) });
    const chart = (title: string, aside: unknown, steps: string, format: (value: number) => string, ...lines: Line[]) =>
        card(
            title,
            html`<rl-chart label=${title} steps=${steps} .times=${rates.times} .lines=${lines} .format=${format}></rl-chart>`,
            aside,
        );
    return html`
        <div class="columns narrow">
            ${chart('Throughput', 'per second', 'bytes', bytes, line('in', 'bytesIn'), line('out', 'bytesOut'))}
            ${chart('Records', 'per second', 'whole', compact, line('produced', 'recordsIn'))}
            ${chart('Latency', ['mean', more], 'any', duration, line('produce', 'produceMs'), line('fsync', 'fsyncMs'))}
        </div>
    `;
}
