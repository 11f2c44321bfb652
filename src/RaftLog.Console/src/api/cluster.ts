import type { TrafficHistory } from './history';
import type { Poll } from './poll';
import type { Overview } from './shapes';

/** Cluster data that the app shell polls on every page, so that charts keep their history across navigation. */
export interface Cluster {
    readonly overview: Poll<Overview>;
    readonly traffic: TrafficHistory;
}
