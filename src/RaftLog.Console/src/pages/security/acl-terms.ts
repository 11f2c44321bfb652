/** The names of ACL resource types and operations. */

import type { Acl } from '../../api/management';
import type { Options } from '../../parts/blocks';
import { capitalized, words } from '../../text/format';

/** The operations that the broker checks for each resource type. */
export const operationsByResource: Record<string, readonly string[]> = {
    topic: ['read', 'write', 'describe', 'create', 'delete', 'alter', 'describeConfigs', 'alterConfigs', 'all'],
    group: ['read', 'describe', 'delete', 'describeConfigs', 'alterConfigs', 'all'],
    cluster: ['describe', 'alter', 'create', 'delete', 'describeConfigs', 'alterConfigs', 'idempotentWrite', 'clusterAction', 'all'],
    transactionalId: ['write', 'describe', 'all'],
};

export const resourceTypes: Options = Object.keys(operationsByResource).map((type) => [type, words(type)]);

export function resourceOf({ resourceType, resourceName, patternType }: Acl): string {
    const noun = words(resourceType).toLowerCase();
    if (resourceType === 'cluster') return 'the cluster';
    if (patternType === 'prefixed') return `${noun}s with the prefix '${resourceName}'`;
    return resourceName === '*' ? `all ${noun}s` : `${noun} '${resourceName}'`;
}

/** For example, "allows User:anna Read on topic 'orders'". */
export function effectOf(acl: Acl): string {
    const [verb, host] = [acl.permission === 'allow' ? 'allows' : 'denies', acl.host === '*' ? '' : ` from ${acl.host}`];
    return `${verb} ${acl.principal} ${capitalized(acl.operation)} on ${resourceOf(acl)}${host}`;
}
