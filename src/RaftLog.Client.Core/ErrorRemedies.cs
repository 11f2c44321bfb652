namespace RaftLog.Client;

/// <summary>Suggested fixes for errors that retries did not resolve.</summary>
internal static class ErrorRemedies
{
    internal const string RejectedToken =
        "Renew the token if it has expired, or check its issuer and audience. The broker's log has the reason.";

    internal static string For(ErrorCode code) =>
        code switch
        {
            ErrorCode.NetworkException => "Check the address, and that a broker runs there.",
            ErrorCode.RequestTimedOut =>
                "The broker is overloaded, unreachable, without a controller or throttling this client: check the cluster's health and the client's quotas, or raise the timeout.",
            ErrorCode.UnknownTopicOrPartition => "Create the topic first, or check its name.",
            ErrorCode.LeaderNotAvailable or ErrorCode.NotLeaderOrFollower =>
                "The partition has no leader: check that a majority of its replicas are online.",
            ErrorCode.NotEnoughReplicas or ErrorCode.NotEnoughReplicasAfterAppend =>
                "Start the offline brokers, or lower the topic's min.insync.replicas.",
            ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge =>
                "Send smaller records, or raise the topic's max.message.bytes.",
            ErrorCode.InvalidRecord => "Correct the record, or the topic config that rejects it.",
            ErrorCode.InvalidTimestamp => "Check the record's timestamp, and the clocks of both machines.",
            ErrorCode.InvalidTopicException =>
                "A topic name has 1 to 249 letters, digits, dots, underscores and hyphens.",
            ErrorCode.TopicAlreadyExists => "Use the topic as it is, or delete it first.",
            ErrorCode.OffsetOutOfRange => "Start at an offset that the partition still has, or at Position.Earliest.",
            ErrorCode.CorruptMessage =>
                "The data was corrupted in transit or on the broker's disk: check the broker's log.",
            ErrorCode.InconsistentGroupProtocol =>
                "The id belongs to a share group, or to members with another protocol or assignor. Use another group id, or their settings.",
            ErrorCode.UnsupportedVersion => "Upgrade the client or the broker, whichever is older.",
            ErrorCode.TopicAuthorizationFailed
            or ErrorCode.ClusterAuthorizationFailed
            or ErrorCode.GroupAuthorizationFailed
            or ErrorCode.TransactionalIdAuthorizationFailed =>
                "Ask an administrator for the required ACL, or use other credentials.",
            ErrorCode.InvalidTransactionTimeout =>
                "Lower TransactionTimeout, or raise the brokers' transaction.max.timeout.ms.",
            ErrorCode.TransactionalIdNotFound =>
                "Check the id. An unused transactional id expires after transactional.id.expiration.ms.",
            ErrorCode.TransactionAbortable or ErrorCode.InvalidProducerIdMapping =>
                "Dispose the transaction, and begin another.",
            ErrorCode.InvalidTxnState or ErrorCode.InvalidProducerEpoch or ErrorCode.ProducerFenced =>
                "A transaction may have taken longer than TransactionTimeout. Dispose it, and begin another.",
            ErrorCode.BrokerNotAvailable or ErrorCode.BrokerIdNotRegistered =>
                "Check the broker id against the cluster's brokers.",
            ErrorCode.InvalidConfig => "Correct the config's name or value.",
            ErrorCode.InvalidReplicationFactor => "Choose at most as many replicas as the cluster has running brokers.",
            ErrorCode.InvalidReplicaAssignment => "List only brokers of this cluster, without duplicates.",
            ErrorCode.NoReassignmentInProgress => "The reassignment may have finished: list the reassignments again.",
            ErrorCode.PreferredLeaderNotAvailable =>
                "Start the broker of the partition's first replica, or wait until it has caught up.",
            ErrorCode.InvalidUpdateVersion =>
                "A level can only rise, and all brokers must support it. Upgrade the brokers first.",
            ErrorCode.SecurityDisabled => "Start the brokers with an authorizer: security.authorizer in RaftLog.",
            ErrorCode.ResourceNotFound => "Check the name.",
            _ when code.IsRetriable() => "Try again later.",
            _ => "See the broker's log for details.",
        };
}
