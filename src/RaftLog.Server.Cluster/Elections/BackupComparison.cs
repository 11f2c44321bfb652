using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Replication.Tiering;
using RaftLog.Storage.Objects;

namespace RaftLog.Server.Cluster.Elections;

/// <summary>Finds out whether an unclean election would lose records that the backup has.</summary>
internal sealed class BackupComparison(RemoteStorage storage, MetadataImage image, TimeProvider time)
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(8);

    /// <summary>The first error, which spares the other partitions their timeouts.</summary>
    private string? _storeError;

    /// <summary>Returns the reason to stop, with the next step; null if the backup has nothing more.</summary>
    internal async Task<string?> FindObjectionAsync(ReplicaLog survivor)
    {
        // No procedure can use the lost records of a transaction coordinator.
        if (
            image.Backup is not { } backup
            || !image.TryGetTopic(survivor.Group.TopicId, out var topic)
            || topic.Name == TopicNames.TransactionState
        )
            return null;
        try
        {
            if (_storeError is null)
                return await CompareAsync(backup, topic, survivor).WaitAsync(ReadTimeout, time);
        }
        catch (Exception e) when (e is ObjectStoreException or TimeoutException)
        {
            _storeError = Phrases.WithPeriod(e.Message);
        }

        return $"The backup may have more records than the best replica, and cannot be read: {_storeError} Repair the object store, or add --force to elect without this check.";
    }

    /// <summary>After a metadata recovery, a partition without a leader is only in the previous folder.</summary>
    private async Task<string?> CompareAsync(BackupImage backup, TopicImage topic, ReplicaLog survivor)
    {
        foreach (var folder in new[] { backup.Id, backup.PreviousId }.OfType<string>())
        {
            if (await new RestorePoints(storage, folder, survivor.Group).FindAtAsync(long.MaxValue) is not { } stored)
                continue;
            var index = survivor.Group.Partition;
            var wasAbandoned = stored.Term < topic.Partitions[index].Survivor?.Epoch;
            var missing = stored.FirstMissingIn(survivor.LastTerm, survivor.End);
            if (wasAbandoned || stored.EndOffset <= missing || stored.EndOffset <= stored.StartOffset)
                return null;
            var restore = topic.Name switch
            {
                TopicNames.ConsumerOffsets when image.Mirrors.Values.Any(static each => !each.IsStopped) =>
                    $"Elect with --force, and the mirror copies its groups' offsets again. To save those of other groups, first restore backup {folder} into a scratch cluster.",
                TopicNames.ConsumerOffsets =>
                    $"Groups would repeat records, or follow auto.offset.reset if all their commits are lost. To accept that, add --force. To save the groups' offsets, restore backup {folder} into a scratch cluster. Then stop the groups, elect with --force, and set their offsets with 'raftlog group seek'. Where an election may have lost records, seek no further than its first lost offset.",
                _ when topic.IsInternal =>
                    $"To save them, restore backup {folder} into a scratch cluster. Then elect with --force, and copy the lost schemas with 'raftlog schema import'.",
                _ when topic.IsMirrored =>
                    $"The mirror copies them again if its source still has them. Otherwise, save them first: '{RestoreCommands.Save(topic.Name, folder)} --accept {topic.Name}-{index}'. Then elect with --force.",
                _ when folder == backup.Id =>
                    $"Restore them instead: '{RestoreCommands.Replace(topic.Name, index)}'. To elect without them, add --force.",
                _ => $"Save them first: '{RestoreCommands.Save(topic.Name, folder)}'. Then elect with --force.",
            };
            return $"The election would lose offsets {missing} to {stored.EndOffset - 1}, which the backup has. {restore}";
        }

        return null;
    }
}
