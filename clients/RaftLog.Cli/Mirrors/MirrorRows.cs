using System.Text.Json;
using RaftLog.Admin.Models;

namespace RaftLog.Cli.Mirrors;

/// <summary>Formats the partitions and problems of mirrors.</summary>
internal static class MirrorRows
{
    internal static string NameOf<T>(T value)
        where T : struct, Enum => JsonNamingPolicy.CamelCase.ConvertName(value.ToString());

    internal static DateTimeOffset? TimeOf(long? unixMs) =>
        unixMs is { } ms ? DateTimeOffset.FromUnixTimeMilliseconds(ms) : null;

    internal static TimeSpan? DurationOf(long? ms) => ms is { } known ? TimeSpan.FromMilliseconds(known) : null;

    internal static MirrorProblem? FirstError(IEnumerable<MirrorProblem> problems) =>
        problems.FirstOrDefault(static each => each.Severity == Severity.Error);

    internal static string DescribeCheckpoint(MirrorDetail mirror) =>
        TimeOf(mirror.CheckpointAt) is { } checkpoint
            ? $"The last complete checkpoint is from {((Cell)checkpoint).Text}. A failover can lose later records, and repeats later work."
            : "No complete checkpoint is known, so a failover may lose records and group offsets of any age.";

    internal static Row RowOf(MirrorPartition partition) =>
        new()
        {
            { "topic", partition.Topic },
            { "partition", partition.Partition },
            { "state", NameOf(partition.State) },
            { "end", partition.EndOffset?.Value },
            { "sourceEnd", partition.SourceEndOffset?.Value },
            { "lag", partition.Lag },
            { "completeAt", TimeOf(partition.CompleteAt) },
            { "abortedTransactions", partition.AbortedTransactions, ColumnVisibility.Wide },
            { "problem", partition.Problem?.Code },
        };

    internal static Cell TableOf(IEnumerable<MirrorProblem> problems) =>
        Cell.Table(
            problems.Select(static each => new Row
            {
                { "severity", NameOf(each.Severity) },
                { "code", each.Code },
                { "resources", Cell.List(each.Resources) },
                { "message", each.Message },
                { "advice", each.Advice },
            })
        );

    /// <summary>Returns a paragraph for each problem. Only wide output lists every resource.</summary>
    internal static IEnumerable<string> LinesOf(Invocation run, IEnumerable<MirrorProblem> problems)
    {
        foreach (var problem in problems)
        {
            yield return "";
            yield return $"{NameOf(problem.Severity)}: {problem.Message}";
            if (problem.Resources.Count > 0)
                yield return $"  for: {(run.Output.IsWide ? string.Join(", ", problem.Resources) : Phrases.List(problem.Resources))}";
            if (!run.Output.IsWide && Phrases.IsShortened(problem.Resources.Count))
                yield return "       (-o wide lists all)";
            yield return $"  try: {problem.Advice}";
        }
    }

    internal static string Summarize(MirrorProblem problem) =>
        problem.Resources.Count == 0 ? problem.Message : $"{Phrases.List(problem.Resources)}: {problem.Message}";
}
