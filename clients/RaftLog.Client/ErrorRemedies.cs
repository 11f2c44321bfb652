namespace RaftLog.Client;

/// <summary>Suggested fixes for errors that retries did not resolve.</summary>
internal static class ErrorRemedies
{
    internal static string For(ErrorCode code) => code switch
    {
        ErrorCode.NetworkException => "Check the address, and that a broker runs there.",
        ErrorCode.RequestTimedOut => "The broker is overloaded or cut off: look at its health, or allow more time.",
        ErrorCode.UnknownTopicOrPartition => "Create the topic first, or check its name.",
        ErrorCode.LeaderNotAvailable or ErrorCode.NotLeaderOrFollower =>
            "The partition has had no leader for all that time: check that most of its replicas' brokers run.",
        ErrorCode.NotEnoughReplicas or ErrorCode.NotEnoughReplicasAfterAppend =>
            "Start the brokers that are missing, or lower the topic's min.insync.replicas.",
        ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge => "Send smaller records, or raise the topic's max.message.bytes.",
        ErrorCode.InvalidRecord => "A topic that is compacted takes only records with a key.",
        ErrorCode.InvalidTimestamp => "Check the record's timestamp, and the clocks of both machines.",
        ErrorCode.InvalidTopicException => "A name has 1 to 249 letters, digits, dots, underscores and hyphens.",
        ErrorCode.TopicAlreadyExists => "Use the topic as it is, or delete it first.",
        ErrorCode.OffsetOutOfRange => "Start at an offset that the partition still has, or at Position.Earliest.",
        ErrorCode.CorruptMessage => "The bytes changed on their way or on the broker's disk: read the broker's log.",
        ErrorCode.UnsupportedVersion => "Update the older of the two.",
        ErrorCode.TopicAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed or ErrorCode.GroupAuthorizationFailed
            or ErrorCode.TransactionalIdAuthorizationFailed => "Ask for the permission, or use other credentials.",
        ErrorCode.InvalidTransactionTimeout => "Lower TransactionTimeout, or raise the brokers' transaction.max.timeout.ms.",
        ErrorCode.TransactionalIdNotFound => "Check the id. The cluster forgets one that has not been used for long.",
        ErrorCode.TransactionAbortable or ErrorCode.InvalidProducerIdMapping => "Dispose the transaction, and begin another.",
        ErrorCode.InvalidTxnState or ErrorCode.InvalidProducerEpoch or ErrorCode.ProducerFenced =>
            "A transaction may have taken longer than TransactionTimeout. Dispose it, and begin another.",
        ErrorCode.BrokerNotAvailable or ErrorCode.BrokerIdNotRegistered => "Check its number against the cluster's brokers.",
        ErrorCode.InvalidReplicaAssignment => "Name brokers of the cluster, each of them once.",
        ErrorCode.NoReassignmentInProgress => "The move may have ended: list the reassignments again.",
        ErrorCode.PreferredLeaderNotAvailable => "Start the broker of the partition's first replica, or wait until it has caught up.",
        ErrorCode.InvalidUpdateVersion => "Choose a higher level that all brokers can run.",
        ErrorCode.SecurityDisabled => "Start the brokers with an authorizer: security.authorizer in RaftLog.",
        ErrorCode.ResourceNotFound => "Check the name.",
        _ when code.IsRetriable() => "Try again later.",
        _ => "The broker's log says more.",
    };
}
