using RaftLog.Admin.Models;

namespace RaftLog.Admin.Redrive;

/// <summary>Counts the letters that a run finishes, and by reason those that it leaves out.</summary>
internal sealed class RedriveReport
{
    private const int ReasonsMax = 20;

    private readonly OrderedDictionary<string, (long Letters, string First)> _reasons = [];

    internal int Finished { get; private set; }

    internal long LeftOut => _reasons.Values.Sum(static reason => reason.Letters);

    internal string Explanation =>
        string.Join(
            ' ',
            _reasons.Select(static r =>
                $"{DisplayFormat.Count(r.Value.Letters, "letter")}, starting at {r.Value.First}: {r.Key}"
            )
        );

    internal List<LeftOutLetters> Reasons =>
        [.. _reasons.Select(static r => new LeftOutLetters(r.Value.Letters, r.Value.First, r.Key))];

    internal void Add(ResolvedLetter result)
    {
        if (result.Problem is not { } reason)
        {
            Finished++;
            return;
        }

        if (_reasons.Count >= ReasonsMax && !_reasons.ContainsKey(reason))
            reason = "Other reasons.";
        var letter = result.Letter.Record;
        var (count, first) = _reasons.GetValueOrDefault(
            reason,
            (0, $"offset {letter.Offset} of {letter.Topic}-{letter.Partition}")
        );
        _reasons[reason] = (count + 1, first);
    }
}
