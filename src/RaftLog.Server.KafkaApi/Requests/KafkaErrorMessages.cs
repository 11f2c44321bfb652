using RaftLog.Protocol;

namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>
/// Kafka's default error messages. Tools print them and some match on them, so the wording is effectively part of the
/// protocol.
/// </summary>
internal static class KafkaErrorMessages
{
    /// <summary>The message for an unauthorized topic creation, used instead of the error's default.</summary>
    internal const string CreationNotAuthorized = "Authorization failed.";

    internal static string? Of(ErrorCode error) =>
        error switch
        {
            ErrorCode.None => null,
            ErrorCode.UnknownTopicOrPartition => "This server does not host this topic-partition.",
            ErrorCode.RequestTimedOut => "The request timed out.",
            ErrorCode.NotLeaderOrFollower =>
                "For requests intended only for the leader, this error indicates that the broker is not the current leader. "
                    + "For requests intended for any replica, this error indicates that the broker is not a replica of the topic partition.",
            ErrorCode.TopicAuthorizationFailed => "Topic authorization failed.",
            ErrorCode.GroupAuthorizationFailed => "Group authorization failed.",
            ErrorCode.ClusterAuthorizationFailed => "Cluster authorization failed.",
            ErrorCode.NotController => "This is not the correct controller for this cluster.",
            ErrorCode.KafkaStorageError => "Disk error when trying to access log file on the disk.",
            ErrorCode.PreferredLeaderNotAvailable => "The preferred leader was not available.",
            ErrorCode.EligibleLeadersNotAvailable => "Eligible topic partition leaders are not available.",
            ErrorCode.ElectionNotNeeded => "Leader election not needed for topic partition.",
            ErrorCode.ThrottlingQuotaExceeded => null,
            _ => error.DefaultMessage(),
        };
}
