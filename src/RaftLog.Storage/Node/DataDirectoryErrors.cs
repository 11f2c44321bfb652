using RaftLog.Primitives;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Node;

/// <summary>
/// Builds <see cref="DataDirectoryException"/> messages, which name the problem, the location and the fix.
/// </summary>
internal static class DataDirectoryErrors
{
    /// <summary>The advice for a directory that cannot be repaired.</summary>
    public const string ReplacementAdvice =
        "In a cluster, move the data directory away and start with an empty one: the broker rejoins as a new node and is refilled from the "
        + "other brokers. A single broker would start without its records, so keep its directory, and restore a backup if you have one.";

    public static DataDirectoryException InUse(string location) =>
        new(
            DataDirectoryProblem.InUse,
            $"Data directory {location} is in use by another broker. Stop the other broker, or use a different data directory."
        );

    public static DataDirectoryException NotWritable(string location, DiskException cause) =>
        new(
            DataDirectoryProblem.NotWritable,
            $"Data directory {location} cannot be used: {cause.Message}. The broker's user must be able to read and write there.",
            cause
        );

    public static DataDirectoryException WrongNode(string location, int owner, NodeId configured) =>
        new(
            DataDirectoryProblem.WrongNode,
            $"Data directory {location} belongs to node {owner}, but this broker is configured as node {configured}. "
                + "Set node.id to match, or use a different data directory. Nothing was changed."
        );

    public static DataDirectoryException ForeignCluster(string location, string own, string configured) =>
        new(
            DataDirectoryProblem.ForeignCluster,
            $"Data directory {location} belongs to cluster {own}, not to {configured}. "
                + "Correct cluster.id or the seeds, or give this broker an empty directory. Nothing was changed."
        );

    public static DataDirectoryException NewerFormat(string location, int format) =>
        new(
            DataDirectoryProblem.NewerFormat,
            $"Data directory {location} has format {format}, but this version of RaftLog supports formats up to {NodeMeta.CurrentFormat}. "
                + "Start it with the version that wrote it, or a later one."
        );

    public static DataDirectoryException Corrupt(string location, string problem, Exception? cause = null) =>
        new(
            DataDirectoryProblem.Corrupt,
            $"{location}/{DataDirectory.MetaPath} is corrupt: {problem}. Restore that file from a backup of the same broker, if you have one. "
                + ReplacementAdvice,
            cause
        );

    public static DataDirectoryException IdentityMissing(string location, string found) =>
        new(
            DataDirectoryProblem.IdentityMissing,
            $"{location} contains '{found}' but no {DataDirectory.MetaPath}, so the owner of the data is unknown. Nothing was changed. "
                + $"Restore {DataDirectory.MetaPath} if this is a RaftLog data directory; otherwise choose an empty one."
        );
}
