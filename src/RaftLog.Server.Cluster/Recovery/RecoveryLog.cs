using Microsoft.Extensions.Logging;
using RaftLog.Primitives;

namespace RaftLog.Server.Cluster.Recovery;

internal static partial class RecoveryLog
{
    [LoggerMessage(
        4080,
        LogLevel.Warning,
        "Metadata recovery detected: broker {Peer} reports term {Term}, and the metadata log here is of term {OwnTerm}. This broker stops using its metadata log and rejoins the cluster"
    )]
    internal static partial void Superseded(ILogger logger, int peer, Term term, Term ownTerm);

    [LoggerMessage(
        4081,
        LogLevel.Warning,
        "Waiting for the controller of the recovered metadata. Start the broker that was recovered. If it is lost too, repeat the recovery: see docs/operating/lost-majority.md"
    )]
    internal static partial void AwaitsRecoveredController(ILogger logger);

    [LoggerMessage(
        4082,
        LogLevel.Warning,
        "Metadata log quarantined: the log from before the recovery is in the folder 'quarantine'. The controller now sends the recovered metadata"
    )]
    internal static partial void Quarantined(ILogger logger);

    [LoggerMessage(
        4083,
        LogLevel.Warning,
        "Unknown topic on disk: the metadata does not list the topic of the folders {Folders}. They are kept and not served. Read them with 'raftlog broker storage dump', and delete them when you no longer need them"
    )]
    internal static partial void UnknownTopic(ILogger logger, string folders);

    [LoggerMessage(
        4084,
        LogLevel.Warning,
        "Unknown partition on disk: the metadata does not list {Topic}-{Partition}. Its log is now in the folder 'quarantine'"
    )]
    internal static partial void UnknownPartition(ILogger logger, string topic, int partition);
}
