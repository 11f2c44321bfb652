namespace RaftLog.Admin.Redrive;

/// <summary>The conditions that a letter must all meet. An empty list or null accepts every letter.</summary>
internal sealed record LetterSelection(
    string[] Topics,
    int[] Partitions,
    (long First, long Last)[] Offsets,
    DateTimeOffset? Since,
    DateTimeOffset? Until,
    string? Reason
)
{
    internal bool Includes(DeadLetter letter) =>
        (Topics.Length == 0 || Topics.Any(topic => topic == letter.Source?.Topic))
        && (Partitions.Length == 0 || Partitions.Any(partition => partition == letter.Source?.Partition))
        && (
            Offsets.Length == 0
            || Offsets.Any(range => range.First <= letter.SourceOffset && letter.SourceOffset <= range.Last)
        )
        && !(letter.Record.Timestamp < Since || letter.Record.Timestamp >= Until)
        && (Reason is null || letter.Reasons.Any(text => text.Contains(Reason, StringComparison.OrdinalIgnoreCase)));
}
