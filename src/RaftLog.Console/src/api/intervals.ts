/**
 * Poll intervals in milliseconds for requests that scan all partitions or groups. They grow with the cluster, so that an open page
 * costs a broker less than 1 % of a core. `tests/system/console/run.sh BROKER cpu` measures the cost.
 */

let partitions = 0;

/** Called by the app shell, which polls the cluster's size on every page. */
export function setPartitionCount(count: number): void {
    partitions = count;
}

export const pollInterval = {
    /** Health and charts, on every page. Capped so that they stay current in a cluster of any size. */
    overview: () => Math.min(10_000, 5 * partitions),
    /** Each broker scans its replicas and returns totals. */
    sums: () => 8 * partitions,
    /** Each broker returns replica statistics for `count` partitions. */
    replicas: (count = partitions) => 25 * count,
    /** Coordinators scan the names and states of `count` groups. */
    groups: (count: number) => count / 3,
    /** Coordinators also scan the groups' offsets, and leaders return the end offsets. */
    lags: (count: number) => 2 * count,
    /** A broker sorts `count` users, ACLs, quotas, transactions or reassignments. */
    items: (count: number) => count,
    /** One fetch per partition. Whole batches are read, even if few of their records are shown. */
    records: (count: number, bytes: number) => 200 * count + bytes / 500,
};
