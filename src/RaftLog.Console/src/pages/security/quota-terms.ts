/** The names and units of quotas and their entities. */

import type { EntityType, Quotas } from '../../api/management';
import { bytes } from '../../text/format';

export interface QuotaKind {
    /** Kafka's name. */
    readonly key: string;
    readonly title: string;
    readonly unit: string;
    readonly format: (value: number) => string;
    readonly isForAddress?: boolean;
}

const byteRate = { unit: 'Bytes per second', format: (value: number) => `${bytes(value)}/s` };
const perSecond = (value: number) => `${value}/s`;

export const quotaKinds: readonly QuotaKind[] = [
    { key: 'producer_byte_rate', title: 'Produce', ...byteRate },
    { key: 'consumer_byte_rate', title: 'Fetch', ...byteRate },
    { key: 'request_percentage', title: 'Request time', unit: 'Per cent of one thread', format: (value) => `${value} %` },
    { key: 'controller_mutation_rate', title: 'Partition changes', unit: 'Partitions per second', format: perSecond },
    { key: 'connection_creation_rate', title: 'Connections', unit: 'Connections per second', format: perSecond, isForAddress: true },
];

export const entityNouns: Record<EntityType, string> = { user: 'user', 'client-id': 'client id', ip: 'IP address' };

export function entityName(entity: Quotas['entity']): string {
    return entity.map(({ type, name }) => (name === null ? `default ${entityNouns[type]}` : `${entityNouns[type]} ${name}`)).join(', ');
}
