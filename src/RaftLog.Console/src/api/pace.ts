/**
 * Pauses, in milliseconds, for answers that take the brokers a look at everything of a kind. They grow with what is looked at, so that
 * an open page costs a broker less than 1 % of a core. `tests/console/run.sh BROKER cpu` measures that.
 */

let partitions = 0;

/** The frame knows the cluster's size on every page. */
export function notePartitions(count: number): void {
    partitions = count;
}

export const pace = {
    /** Health and the charts, on every page. They are to be recent in a cluster of any size. */
    overview: () => Math.min(10_000, 5 * partitions),
    /** Each broker looks at its replicas, and sends sums. */
    sums: () => 8 * partitions,
    /** Each broker sends the figures of all its replicas, or of those of so many partitions. */
    replicas: (count = partitions) => 25 * count,
    /** Coordinators look at the names and states of so many groups. */
    groups: (count: number) => count / 3,
    /** And at their offsets, and leaders tell where those partitions end. */
    lags: (count: number) => 2 * count,
    /** There is a fetch for each partition, and whole batches are read, however few of their records are shown. */
    records: (count: number, bytes: number) => 200 * count + bytes / 500,
};
