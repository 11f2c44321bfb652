using RaftLog.Admin.Models;
using RaftLog.Cli.Groups;

namespace RaftLog.Cli.Backups;

/// <summary>Base class of <c>cluster restore</c> and <c>topic restore</c>.</summary>
internal abstract class RestoreVerb : Verb
{
    private readonly Option<bool> _quick = BackupApi.QuickOption();
    private readonly Option<string[]> _accept = BackupApi.AcceptOption();

    protected RestoreVerb(string name, string description, params string[] examples)
        : base(name, $"{description}\n{BackupApi.RaftLogOnly}", examples)
    {
        Add(_accept);
        Add(_quick);
    }

    /// <summary>Adds what is restored to the result, and prints the warnings.</summary>
    protected static void Describe(Invocation run, RestoreReceipt receipt, BackupDetail contents, Row row)
    {
        row.Add("partitions", BackupApi.TableOf(contents.Partitions));
        GroupRewinds.Describe(run, row, receipt.Rewinds ?? [], "restore");
        if (receipt.KeptDefaults is { Count: > 0 } kept)
            run.Terminal.WriteLines(
                $"The backup's cluster had other topic defaults. Topics that used them keep them as configs: {string.Join(", ", kept.Select(static each => $"{each.Key}={each.Value}"))}"
            );
        foreach (
            var warning in contents
                .Problems.Select(static each => $"{each} An older copy of the metadata is used.")
                .Concat(receipt.Warnings ?? [])
        )
            run.Terminal.WriteLines($"Warning: {warning}");
        if (contents.Partitions.Count(static each => each.Problems.Count > 0) is > 0 and var faulty)
            run.Terminal.WriteLines($"Warning: the backup has problems in {DisplayFormat.Count(faulty, "partition")}.");
        if (
            contents
                .Partitions.DistinctBy(static each => each.Topic)
                .Count(each => each.ReplicationFactor > receipt.Brokers)
            is > 0
                and var lowered
        )
            run.Terminal.WriteLines(
                $"Warning: the replication factor of {DisplayFormat.Count(lowered, "topic")} is lowered to {receipt.Brokers}, the number of brokers."
            );
    }

    /// <summary>Fails a dry run as the restore would fail.</summary>
    protected static void RequireAccepted(RestoreReceipt receipt, bool replaces = false)
    {
        if (receipt.Unaccepted is [_, ..] unaccepted)
            throw BackupApi.FailureOf(
                $"The restore would be rejected, because of {DisplayFormat.Count(unaccepted.Count, "partition")}.",
                unaccepted,
                replaces
                    ? $"{BackupApi.RepeatOrAccept(unaccepted[0])} With --replace, that deletes the only copy of any records that the backup lacks. To keep them, use --as NEW instead."
                    : null
            );
    }

    protected bool IsQuick(Invocation run) => run.Get(_quick);

    protected string[] AcceptedOf(Invocation run) => run.Get(_accept);

    /// <summary>Compares the store with the restored partitions of one topic, or of all topics.</summary>
    /// <param name="topic">The restored topic; null for all topics.</param>
    /// <param name="accepted">The accepted partitions, by the names of the restored topics.</param>
    protected async Task CheckAsync(BackupApi api, string? topic, string[] accepted)
    {
        var run = api.Run;
        run.Terminal.WriteInfo("The restored partitions are available. Checking their objects; clients can start now.");
        var receipt = await api.BackUpAsync(
            new BackupRequest(VerifyChecksums: !IsQuick(run), Topics: topic is null ? null : [topic])
        );
        var unaccepted = api.ExceptAccepted(receipt.Incomplete, accepted);

        // Only this check finds a corrupt object that is not downloaded. Consumers would stop at it.
        foreach (
            var lost in receipt
                .Incomplete.Except(unaccepted)
                .Where(static each => each.Lost is [_, ..])
                .GroupBy(static each => each.Topic)
        )
        {
            var skipped = await api.SkipLostAsync(lost.Key, [.. lost.SelectMany(static each => each.Lost ?? [])]);
            unaccepted.AddRange(skipped.Incomplete.Where(each => lost.Any(known => known.Partition == each.Partition)));
        }

        if (unaccepted.Count > 0)
            throw BackupApi.FailureOf(
                $"The restore has ended, but its check failed for {DisplayFormat.Count(unaccepted.Count, "partition")}.",
                unaccepted,
                "When the cause is gone, check again with 'raftlog cluster backup'. Do not repeat a --replace, which would discard the records written since."
            );
    }
}
