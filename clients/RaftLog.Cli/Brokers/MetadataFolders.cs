using System.Text.Json;
using RaftLog.Server.Cluster.Recovery;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Cli.Brokers;

/// <summary>Code shared by <c>metadata inspect</c> and <c>metadata recover</c>.</summary>
internal static class MetadataFolders
{
    /// <exception cref="CliException">The folder is not a data directory, is in use, or cannot be read.</exception>
    internal static MetadataCopy Inspect(string folder)
    {
        var disk = StorageFolders.OpenDataDirectory(folder);
        return StorageFolders.IsInUse(folder)
            ? throw InUseError(folder)
            : TranslateErrors(folder, () => MetadataRecovery.Inspect(disk, folder));
    }

    /// <summary>Runs <paramref name="action"/>, and turns storage failures into the command's errors.</summary>
    internal static T TranslateErrors<T>(string folder, Func<T> action)
    {
        try
        {
            return action();
        }
        catch (DataDirectoryException e) when (e.Problem == DataDirectoryProblem.InUse)
        {
            throw InUseError(folder);
        }
        catch (Exception e) when (e is DataDirectoryException or StateJournalCorruptException or InvalidDataException)
        {
            throw new CliException(
                ExitCode.Failed,
                $"{folder} cannot be used.",
                e.Message,
                "Use the data directory of another broker."
            );
        }
        catch (Exception e)
            when (e is Storage.Disks.DiskException or StorageFailedException or StateJournalFailedException)
        {
            throw new CliException(
                ExitCode.Failed,
                $"{folder} cannot be used.",
                e.Message,
                "Check its permissions and free space, then repeat the command."
            );
        }
    }

    internal static Row RowOf(MetadataCopy copy) =>
        new()
        {
            { "folder", copy.Location },
            { "broker", copy.Node.Value },
            { "state", JsonNamingPolicy.KebabCaseLower.ConvertName(copy.State.ToString()) },
            { "lastTerm", copy.IsUsable ? copy.LastTerm.Value : (long?)null },
            { "lastIndex", copy.IsUsable ? copy.LastIndex.Value : (long?)null },
            { "lastChange", copy.LastChange },
            { "voters", Cell.List(copy.Voters) },
            { "topicCount", copy.Image.TopicsById.Count },
            { "clusterId", copy.ClusterId, ColumnVisibility.Wide },
            { "brokers", Cell.List(copy.Image.Brokers.Keys), ColumnVisibility.Wide },
            { "topics", Cell.List(copy.Image.TopicsByName.Keys), ColumnVisibility.Wide },
            { "problem", copy.Problem, ColumnVisibility.Wide },
        };

    /// <summary>
    /// Returns the partitions that exist in the data directories <paramref name="folders"/> but are missing from the
    /// metadata in <paramref name="copy"/>.
    /// </summary>
    internal static List<string> UnknownPartitions(MetadataCopy copy, params IEnumerable<string> folders) =>
        [
            .. folders
                .SelectMany(folder => UnknownReplicas.List(StorageFolders.OpenDataDirectory(folder), copy.Image))
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];

    private static CliException InUseError(string folder) =>
        new(
            ExitCode.Conflict,
            $"{folder} is in use.",
            "A broker is running in this directory.",
            "Stop the broker first."
        );
}
