import type { TrafficHistory } from './history';
import type { Poll } from './poll';
import type { Overview } from './shapes';

/** What the frame asks for on every page, and hands to those that show it. Its charts so go on while the user is elsewhere. */
export interface Cluster {
    readonly overview: Poll<Overview>;
    readonly traffic: TrafficHistory;
}
