/** The `api/v1` response fields that the console reads. Unknown values are null. */

/** An offset, an index or a record's timestamp: 64 bits, which JavaScript's numbers cannot hold. */
export type Long = string;

export type Severity = 'info' | 'warning' | 'error';

/** A response collected from several brokers, with a list of the missing data. */
export interface PartialResponse {
    missing: { broker: number | null; reason: string }[];
}

export interface Items<T> extends PartialResponse {
    items: T[];
}

export interface Paged<T> extends Items<T> {
    total?: number;
    nextPageToken: string | null;
}

export interface Overview extends PartialResponse {
    clusterId: string | null;
    version: string;
    broker: number;
    bootstrapServer: string | null;
    controller: number | null;
    user: string;
    health: 'healthy' | 'degraded' | 'critical';
    problems: Finding[];
    counts: {
        brokers: number;
        brokersUp: number;
        topics: number;
        partitions: number;
        leaderless: number;
        underReplicated: number;
        internalLeaderless: number;
        internalUnderReplicated: number;
    };
    traffic: Traffic[];
}

export interface Finding {
    severity: Severity;
    code: string;
    summary: string | null;
    message: string;
    advice: string | null;
}

/** Counters since the start of one broker. */
export interface Traffic {
    broker: number;
    startedAt: number;
    time: number;
    bytesIn: number;
    bytesOut: number;
    recordsIn: number;
    produce: Timing;
    fsync: Timing;
}

export interface Timing {
    count: number;
    seconds: number;
}

export interface Broker {
    id: number;
    state: 'up' | 'silent' | 'down';
    isController: boolean;
    isInMaintenance: boolean;
    rack: string | null;
    listeners: { name: string; host: string; port: number; security: string }[];
    leaders: number;
    replicas: number;
    version: string | null;
    startedAt: number | null;
    logBytes: number | null;
    checks: { name: string; isPassed: boolean; isAdvisory: boolean; detail: string }[];
    followers: { broker: number; lagEntries: number }[];
}

export interface Disk {
    broker: number;
    path: string;
    totalBytes: number | null;
    freeBytes: number | null;
    reserveBytes: number;
    logBytes: number;
    isFull: boolean;
    largest: { topic: string; partition: number; bytes: number }[];
    totalInodes?: number | null;
    freeInodes?: number | null;
    holders?: DiskHolder[] | null;
}

export interface DiskHolder {
    kind: string;
    topic: string | null;
    description: string;
    bytes: number;
    files: number;
    advice: string;
    command: string | null;
}

export interface Balancer extends PartialResponse {
    state: string | null;
    detail: string | null;
    reassignmentsMax: number;
    brokerDownTimeoutMs: number;
    excluded: number[];
}

export interface Mirror {
    source: string;
    state: string;
    lag: number | null;
    lagMs: number | null;
    groups: number | null;
    groupsCopiedAt: number | null;
    checkpointAt: number | null;
    topics: MirrorTopic[];
    problems: MirrorProblem[];
}

export interface MirrorTopic {
    name: string;
    state: string;
    partitionCount: number;
    lag: number | null;
    lagMs: number | null;
}

export interface MirrorProblem {
    severity: Severity;
    message: string;
    advice: string;
    resources: string[];
}

export interface Backups extends Partial<PartialResponse> {
    items: BackupSummary[];
}

export interface BackupSummary {
    id: string;
    /** 0 if the backup has no metadata left. */
    time: number;
    isOwn: boolean;
    isSource: boolean;
    topics: number | null;
    neededBy: string[] | null;
    continuedIn: string | null;
    takenOverBy: string | null;
    problem: string | null;
}

export interface Backup extends Partial<PartialResponse> {
    id: string;
    time: number;
    users: number;
    acls: number;
    partitions: BackupPartition[];
    problems: string[];
}

export interface BackupPartition {
    topic: string;
    partition: number;
    /** Null if the partition was never uploaded. */
    time: number | null;
    startOffset: Long;
    endOffset: Long;
    pendingRecords: number;
    bytes: number;
    problems: string[];
}

export interface TopicSummary {
    name: string;
    isInternal: boolean;
    partitions: number;
    replicationFactor: number;
    cleanupPolicy: string | null;
    bytes: number | null;
    records: number | null;
    leaderless: number;
    underReplicated: number;
    isStale: boolean;
}

export interface Topic extends PartialResponse {
    id: string;
    summary: TopicSummary;
    partitions: Partition[];
}

export interface Partition {
    topic: string;
    partition: number;
    state: 'healthy' | 'underReplicated' | 'leaderless';
    leader: number | null;
    term: number | null;
    startOffset: Long | null;
    endOffset: Long | null;
    stableOffset: Long | null;
    bytes: number | null;
    lag: number | null;
    isMoving: boolean;
    isStale: boolean;
    replicas: Replica[];
    tiering?: { remoteBytes: number; uploadLagMs: number | null; isOverdue: boolean; problem: string | null } | null;
}

export interface Replica {
    broker: number;
    role: 'leader' | 'follower' | 'learner' | 'witness';
    state: 'inSync' | 'behind' | 'offline' | 'refilling' | 'diskFull' | 'failed' | 'damaged';
    lag: number | null;
}

export interface Config {
    name: string;
    value: string | null;
    source: 'topic' | 'broker' | 'cluster' | 'file' | 'default';
    isReadOnly: boolean;
    isSensitive: boolean;
    documentation: string | null;
}

export interface Bytes {
    base64: string;
    size: number;
    isTruncated: boolean;
    /** JSON with its optional escapes resolved, if it has any. */
    text?: string;
    decoded?: { schemaId: string; schemaType: string; json: string | null; problem: string | null; warning?: string };
}

export interface LogRecord {
    partition: number;
    offset: Long;
    timestamp: Long;
    key: Bytes | null;
    value: Bytes | null;
    headers: { key: Bytes; value: Bytes | null }[];
    headerCount: number;
}

export interface Records extends Paged<LogRecord> {
    scannedRecords: number;
    scannedBytes: number;
    isMerged: boolean;
}

export interface Produced {
    partition: number;
    offset: Long;
}

/** A count, as far as it is known. It is exact if both bounds are equal. */
export interface CountRange {
    min: number;
    max: number | null;
}

export interface Lagging {
    lag: number | null;
    lagRange: CountRange | null;
    lagMs: CountRange | null;
}

export interface GroupSummary extends Lagging {
    id: string;
    type: string;
    state: string;
    coordinator: number | null;
    members: number | null;
    topics: string[];
    isNearRetention: boolean;
    deadLetters: { topic: string; waiting: CountRange } | null;
}

export interface Group extends PartialResponse, Omit<GroupSummary, 'members' | 'topics' | 'isNearRetention'> {
    warnings: string[];
    assignor: string | null;
    members: Member[];
    positions: Position[];
}

export interface Member {
    id: string;
    clientId: string;
    host: string;
    assignment: { topic: string; partitions: number[] }[];
}

export interface QueuePartition {
    backlog: number;
    inFlight: number;
    waiting: number;
    pendingDeadLetters: number;
    redelivered: number;
    deadLettered: number;
    isWaitingFull: boolean;
    deadLetterFailure: string | null;
}

export interface Position extends Lagging {
    /** Only in a share group. */
    queue?: QueuePartition | null;
    topic: string;
    partition: number;
    committedOffset: Long | null;
    endOffset: Long | null;
    member: string | null;
}

export interface Redrive {
    letters: number;
    leftOut: { letters: number; first: string; reason: string }[];
    warnings: string[];
}

export interface OffsetReset {
    obstacle: string | null;
    warning: string | null;
    partitions: {
        partition: number;
        before: Long | null;
        after: Long;
        startOffset: Long;
        lagBefore: number | null;
        lagAfter: number;
        skipped: number;
        repeated: number;
        isUpperBound: boolean;
    }[];
}

export interface Raft extends Paged<Partition> {
    metadata: {
        leader: number | null;
        term: number;
        commitIndex: Long | null;
        members: { broker: number; role: string; term: number | null; lastIndex: Long | null; lag: number | null }[];
    };
    elections: { broker: number; won: number; lost: number; leaderChanges: number }[];
}

export interface ClusterEvent {
    id: string;
    time: number;
    broker: number;
    level: Severity;
    kind: string;
    message: string;
    topic: string | null;
    group: string | null;
}

export interface Explanation extends PartialResponse {
    answer: string;
    causes: Cause[];
    watchedMs: number;
}

export interface Cause {
    severity: Severity;
    message: string;
    evidence: string[];
    advice: string;
    command: string | null;
}
