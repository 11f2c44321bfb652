using System.Buffers;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Replication.Hosting;
using RaftLog.Server.Cluster.Backup;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Inspection;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Server.Cluster.Recovery;

/// <summary>
/// Makes a stopped broker the only voter of a metadata group that has lost its majority (ADR 0030). All methods block.
/// </summary>
internal static class MetadataRecovery
{
    /// <summary>An upper bound on the number of feature updates in the lost entries.</summary>
    private const long FeaturesEpochStep = 1_000_000;

    /// <summary>Reads a data directory's metadata. It changes nothing and takes no lock.</summary>
    /// <exception cref="DataDirectoryException">The directory's identity cannot be read.</exception>
    /// <exception cref="StateJournalCorruptException">The state journal is corrupt.</exception>
    /// <exception cref="DiskException">A file cannot be read.</exception>
    internal static MetadataCopy Inspect(IDisk disk, string location)
    {
        using var directory = DataDirectory.OpenExisting(ScratchCopy.Of(disk, MetadataState.LogDirectory), location);
        using var replica = Open(directory);
        return Describe(directory, replica, location);
    }

    /// <summary>
    /// Recovers the metadata group from this data directory. After a crash at any step, a repeated call finishes the
    /// recovery.
    /// </summary>
    /// <returns>The term in which the metadata group continues.</returns>
    /// <exception cref="DataDirectoryException">The directory is in use, or its identity cannot be read.</exception>
    /// <exception cref="InvalidDataException">The metadata is empty or corrupt, or has no terms left.</exception>
    internal static Term Recover(IDisk disk, string location, DateTimeOffset now, RandomSource random)
    {
        using var directory = DataDirectory.OpenExisting(disk, location);
        using var replica = Open(directory);
        var copy = Describe(directory, replica, location);
        if (!copy.IsUsable)
            throw new InvalidDataException(
                $"The metadata in {location} is unusable: {copy.Problem ?? "the log is empty"}."
            );
        var marker = RecoveryMarker.Read(disk);
        if (copy.State == MetadataCopyState.Recovered)
            return marker.Term;
        var term =
            copy.State == MetadataCopyState.Interrupted
                ? marker.Term
                : NextTerm(copy, replica.Journaled.Term, marker.Term);

        // Write the recovery marker first: it keeps the broker from starting on a half-written recovery.
        new RecoveryMarker(term, IsSurvivor: true).Write(disk);
        replica.ContinueAlone(term, SkipCounters(copy.Image, now, random), now);
        return term;
    }

    private static OfflineReplica Open(DataDirectory directory) =>
        new(directory, RaftGroupId.ClusterMetadata, MetadataState.LogDirectory);

    private static MetadataCopy Describe(DataDirectory directory, OfflineReplica replica, string location)
    {
        var copy = new MetadataCopy
        {
            Location = location,
            Node = directory.NodeId,
            ClusterId = directory.ClusterId,
            State = MetadataCopyState.Empty,
        };
        var machine = new MetadataMachine(new ConfigLookup(directory.NodeId, StaticConfigs.Empty));
        DateTimeOffset? lastChange;
        try
        {
            lastChange = replica.Replay(new MetadataState(machine));
        }
        catch (Exception e) when (e is LogCorruptException or MetadataFormatException or InvalidDataException)
        {
            return copy with { State = MetadataCopyState.Corrupt, Problem = e.Message.TrimEnd('.') };
        }

        if (machine.Image.FormatLevel == 0 || replica.Journaled == default)
            return copy;
        var voters = replica.Configuration?.Voters.Select(static voter => voter.Node)
            ?? directory.Formation?.Voters.Select(static voter => voter.Node)
            ?? [directory.NodeId];
        return copy with
        {
            State = StateOf(replica.Journaled, RecoveryMarker.Read(directory.Disk)),
            LastTerm = replica.LastTerm,
            LastIndex = replica.LastIndex,
            LastChange = lastChange,
            Voters = [.. voters.Select(static node => node.Value).Order()],
            Image = machine.Image,
        };
    }

    private static MetadataCopyState StateOf(JournaledReplica replica, RecoveryMarker marker)
    {
        if (marker.IsInterrupted(replica.Term))
            return MetadataCopyState.Interrupted;
        if (marker.IsSurvivor && marker.Term == replica.Term)
            return MetadataCopyState.Recovered;
        if (marker.Term.IsInOtherHistoryThan(replica.Term))
            return MetadataCopyState.Superseded;
        return (replica.Flags & ReplicaFlags.Refilling) != 0 ? MetadataCopyState.Refilling : MetadataCopyState.Intact;
    }

    /// <summary>
    /// Chooses the recovery term, which is higher than the old term by a different amount on each broker. If the
    /// operator recovers two directories by mistake, their terms are far apart, so the logs never mix and the higher
    /// term wins.
    /// </summary>
    private static Term NextTerm(MetadataCopy copy, Term journaled, Term markerTerm)
    {
        var steps = 1L + copy.Image.Brokers.Keys.Union(copy.Voters).Count(id => id < copy.Node.Value);
        var term =
            Math.Max(copy.LastTerm.Value, Math.Max(journaled.Value, markerTerm.Value))
            + (steps * Term.UncleanElectionStep);
        return term <= int.MaxValue - Term.UncleanElectionStep
            ? new Term((int)term)
            : throw new InvalidDataException(
                $"The metadata in {copy.Location} has no terms left for a recovery: term {term} is above {int.MaxValue - Term.UncleanElectionStep}."
            );
    }

    /// <summary>
    /// Advances counters past any value that the lost entries could have used. The backup moves to a new folder,
    /// because the lost entries may have created topics and partitions in the old one. An older cluster is first
    /// raised to the format level that these records need.
    /// </summary>
    private static ReadOnlySpan<byte> SkipCounters(MetadataImage image, DateTimeOffset now, RandomSource random)
    {
        var output = new ArrayBufferWriter<byte>();
        MetadataRecordCodec.Write(
            output,
            [
                .. ClusterDecisions.RaiseFormatLevel(image, ClusterFeatures.FormatLevelMin),
                .. ClusterDecisions.RecordRecovery(image, random.NewGuid(), now.ToUnixTimeMilliseconds()),
                .. image.Features.Select(feature => new FeatureLevelRecord(
                    feature.Key,
                    feature.Value,
                    image.FeaturesEpoch + FeaturesEpochStep
                )),
                .. image.Backup is { } backup
                    ?
                    [
                        new BackupRecord(
                            backup.ContinueIn(RenewedId(backup, random), random.NewGuid(), now.ToUnixTimeMilliseconds())
                        ),
                    ]
                    : Array.Empty<MetadataRecord>(),
            ]
        );
        return output.WrittenSpan;
    }

    private static string RenewedId(BackupImage backup, RandomSource random) =>
        BackupPublisher.NewId(backup.Id.Split('.')[0], random.NewGuid());
}
