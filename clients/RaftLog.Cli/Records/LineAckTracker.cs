using System.Globalization;

namespace RaftLog.Cli.Records;

/// <summary>
/// Tracks which input lines the cluster has acknowledged. Records after a rejected one may still be written, so a count
/// alone does not show where to resume.
/// </summary>
internal sealed class LineAckTracker
{
    private readonly List<(long First, long Last)> _unacknowledged = [];
    private long? _last;
    private bool _hasAcknowledgedLines;

    /// <summary>
    /// Describes where to resume; null before the first line. Lists every unacknowledged line, because the user cannot
    /// get this information later.
    /// </summary>
    internal string? Summary =>
        _unacknowledged switch
        {
            [] => _last is null ? null : $"All lines up to line {_last} were written.",
            [var (first, last)] when first == last => $"Line {first} was not acknowledged.{OtherLines}",
            _ => $"Lines {string.Join(", ", Ranges)} were not acknowledged.{OtherLines}",
        };

    private string OtherLines =>
        _hasAcknowledgedLines ? $" All other lines up to line {_last} were written." : " No later lines were sent.";

    private IEnumerable<string> Ranges =>
        _unacknowledged.Select(static range =>
            string.Create(
                CultureInfo.InvariantCulture,
                $"{range.First}{(range.First == range.Last ? "" : $"-{range.Last}")}"
            )
        );

    /// <summary>Must be called for each line, in input order.</summary>
    internal void Record(long line, bool isAcknowledged)
    {
        if (!isAcknowledged && _unacknowledged is [.., var (first, last)] && last == _last)
            _unacknowledged[^1] = (first, line);
        else if (!isAcknowledged)
            _unacknowledged.Add((line, line));
        _hasAcknowledgedLines |= isAcknowledged;
        _last = line;
    }

    internal void AddTo(Row row)
    {
        if (_last is null)
            return;
        row.Add("lastLine", _last);
        row.Add("unconfirmedLines", Cell.List(Ranges));
    }
}
