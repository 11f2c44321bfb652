/** The lag figures of groups, queues and their partitions. The admin API computes them. */
import type { Lagging } from '../../api/shapes';
import { meter } from '../../parts/blocks';
import { rangeOf } from '../../parts/completeness';
import { type Column, numbers } from '../../parts/table';
import { count, duration, largest } from '../../text/format';

export function lagOf({ lag, lagRange }: Lagging): string {
    return lagRange ? rangeOf(lagRange) : count(lag);
}

export function lagTimeOf({ lagMs }: Lagging): string {
    return rangeOf(lagMs, (ms) => (ms === 0 ? '0 s' : duration(ms)));
}

export function lagColumns<Row extends Lagging>(title: string, rows: readonly Row[], sort?: string): Column<Row>[] {
    const most = largest(rows, (row) => row.lag);
    return [
        numbers(title, (row) => row.lag ?? row.lagRange?.max ?? null, { sort, cell: (row) => meter(lagOf(row), row.lag, most, 'second') }),
        { title: 'Oldest unread', cell: lagTimeOf, classes: 'number minor' },
    ];
}
