import type { Timing, Traffic } from './shapes';
import { sum } from '../text/format';

const retentionMs = 10 * 60_000;

/** Samples further apart than this are drawn with a gap: the tab was hidden, or the broker was unreachable. */
const gapMs = 30_000;

/** The samples that this page collected in the last ten minutes. The broker keeps no history. */
export class History<Name extends string> {
    #samples: { time: number; values?: Record<Name, number | null> }[] = [];

    get times(): number[] {
        return this.#samples.map((sample) => sample.time);
    }

    valuesOf(name: Name): (number | null)[] {
        return this.#samples.map((sample) => sample.values?.[name] ?? null);
    }

    add(values: Record<Name, number | null>, time = Date.now()): void {
        this.#samples = this.#samples.filter((sample) => sample.time > time - retentionMs && sample.time < time);
        const last = this.#samples.at(-1);
        if (last && time - last.time > gapMs) this.#samples.push({ time: last.time + 1 });
        this.#samples.push({ time, values });
    }
}

export type Rates = History<'bytesIn' | 'bytesOut' | 'recordsIn' | 'produceMs' | 'fsyncMs'>;

type Interval = readonly [before: Traffic, after: Traffic];

/** Computes rates and mean latencies from the brokers' counters, per broker and for the cluster. */
export class TrafficHistory {
    readonly cluster: Rates = new History();
    readonly #brokers = new Map<number, Rates>();
    #previous: readonly Traffic[] = [];

    of(broker: number): Rates {
        const rates = this.#brokers.get(broker) ?? new History();
        this.#brokers.set(broker, rates);
        return rates;
    }

    add(counters: readonly Traffic[]): void {
        const intervals = counters.flatMap((after): Interval[] => {
            // A broker restart resets its counters.
            const before = this.#previous.find((one) => one.broker === after.broker && one.startedAt === after.startedAt);
            return before && after.time > before.time && after.time - before.time <= gapMs ? [[before, after]] : [];
        });
        this.#previous = counters;
        if (intervals.length > 0) this.cluster.add(ratesOf(intervals));
        for (const interval of intervals) this.of(interval[1].broker).add(ratesOf([interval]));
    }
}

function ratesOf(intervals: readonly Interval[]) {
    // A counter falls when a topic is deleted.
    const perSecond = (counter: 'bytesIn' | 'bytesOut' | 'recordsIn') =>
        sum(intervals, ([before, after]) => (1000 * Math.max(0, after[counter] - before[counter])) / (after.time - before.time));
    const meanMs = (timing: 'produce' | 'fsync') => {
        const growth = (part: keyof Timing) => sum(intervals, ([before, after]) => after[timing][part] - before[timing][part]);
        return growth('count') > 0 ? (1000 * growth('seconds')) / growth('count') : null;
    };
    return {
        bytesIn: perSecond('bytesIn'),
        bytesOut: perSecond('bytesOut'),
        recordsIn: perSecond('recordsIn'),
        produceMs: meanMs('produce'),
        fsyncMs: meanMs('fsync'),
    };
}
