using RaftLog.Admin.Models;

namespace RaftLog.Server.AdminApi.Explain;

/// <summary>Reports that a partition is a mirror, and the reason if it does not follow its source.</summary>
internal static class MirrorCause
{
    internal static IEnumerable<Cause> Of(PartitionAnalysis partition)
    {
        if (partition is not { LeaderState.Mirror: { } mirror, Topic.Mirror.Source: var source })
            yield break;
        var command = $"raftlog mirror status {source}";
        List<string> evidence = [$"The copied records end at offset {mirror.EndOffset?.Value}."];
        if (mirror.SourceEndOffset is { } sourceEnd)
            evidence.Add($"The source was last seen to end at offset {sourceEnd.Value}.");
        if (mirror.Problem is { } problem)
            yield return new Cause(
                mirror.State == MirrorCondition.Failed ? Severity.Error : Severity.Warning,
                mirror.State == MirrorCondition.Failed ? "mirrorFailed"
                    : mirror.State == MirrorCondition.Promoted ? "mirrorSourceAhead"
                    : "mirrorBlocked",
                $"{partition.Name} does not follow its source '{source}'. {problem.Message}",
                evidence,
                problem.Advice,
                command
            );
        else if (partition.Topic.IsMirrored)
            yield return new Cause(
                Severity.Info,
                "mirrored",
                $"{partition.Name} is a read-only mirror of '{source}'{(mirror.State == MirrorCondition.Stopped ? ", which is stopped" : "")}.",
                evidence,
                "Produce to the source, or promote the topic.",
                command
            );
    }
}
