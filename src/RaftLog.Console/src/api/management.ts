/** The response fields of the management routes that the console reads. Unknown values are null. */

import type { Long, Paged } from './shapes';

export interface Trim {
    partitions: { partition: number; startOffset: Long; newStartOffset: Long; deleted: number; kept: number }[];
}

export interface User {
    name: string;
    credentials: { mechanism: string; iterations: number }[];
}

export interface Acl {
    principal: string;
    operation: string;
    resourceType: string;
    resourceName: string;
    patternType: 'literal' | 'prefixed';
    permission: 'allow' | 'deny';
    host: string;
}

export interface Acls extends Paged<Acl> {
    authorizer: 'none' | 'observe' | 'acl';
    allowsEveryoneIfNoAcl: boolean;
}

export type EntityType = 'user' | 'client-id' | 'ip';

export interface Quotas {
    /** A null name is the default of its type. */
    entity: { type: EntityType; name: string | null }[];
    values: Record<string, number>;
}

export interface Transaction {
    id: string;
    state: string;
    coordinator: number;
    producerId: Long;
    producerEpoch: number;
    startedAt: number | null;
    openMs: number | null;
    timeoutMs: number;
    topics: { topic: string; partitions: number[] }[];
}

export interface Reassignment {
    topic: string;
    partition: number;
    from: number[];
    to: number[];
    bytes: number | null;
    adding: { broker: number; bytes: number | null; lag: number | null }[];
    removing: number[];
}
