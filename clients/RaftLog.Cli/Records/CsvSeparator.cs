using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using System.Text.RegularExpressions;

namespace RaftLog.Cli.Records;

/// <summary>Finds the character between the fields of a CSV file.</summary>
internal static partial class CsvSeparator
{
    private const string Candidates = ",;\t|";
    private const int HeaderBytesMax = 64 << 10;

    /// <summary>
    /// Skips empty lines, PowerShell's line <c>#TYPE</c>, and Excel's line <c>sep=;</c>. Returns the separator that the
    /// last names.
    /// </summary>
    internal static async Task<char?> SkipPreambleAsync(PipeReader bytes, CancellationToken ct)
    {
        for (char? named = null; ; )
        {
            var head = (await bytes.ReadAtLeastAsync("sep=;\n".Length, ct).AsTask().WaitAsync(ct)).Buffer;
            var (skipped, separator) = head.Slice(0, Math.Min(head.Length, 6)).ToArray() switch
            {
                [(byte)'\r' or (byte)'\n', ..] => (1, named),
                [.. var key, var value, (byte)'\r' or (byte)'\n'] when key.SequenceEqual("sep="u8) => (6, (char)value),
                _ => (0, named),
            };
            bytes.AdvanceTo(head.GetPosition(skipped));
            if (skipped == 0 && !await SkipTypeLineAsync(bytes, ct))
                return named;
            named = separator;
        }
    }

    /// <summary>Returns the most frequent separators of the header row, without consuming it.</summary>
    internal static async Task<char[]> FindAsync(PipeReader bytes, CancellationToken ct)
    {
        // A spreadsheet writes no space after a separator, so "Price, EUR" is one heading if the row has others.
        var header = (await PeekRowAsync(bytes, ct)).Replace(", ", "", StringComparison.Ordinal);
        return MostFrequent(header) is [_, ..] found ? found : [','];
    }

    private static async Task<bool> SkipTypeLineAsync(PipeReader bytes, CancellationToken ct)
    {
        var row = await PeekRowAsync(bytes, ct);
        if (!TypeLine().IsMatch(row))
            return false;
        bytes.AdvanceTo((await bytes.ReadAsync(ct)).Buffer.GetPosition(row.Length));
        return true;
    }

    /// <summary>Returns the next row as Latin-1, with one letter in place of each quoted field.</summary>
    private static async Task<string> PeekRowAsync(PipeReader bytes, CancellationToken ct)
    {
        while (true)
        {
            var read = await bytes.ReadAsync(ct).AsTask().WaitAsync(ct);
            var start = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, HeaderBytesMax));
            var text = Quoted().Replace(Encoding.Latin1.GetString(start), "x");
            var end = text.AsSpan().IndexOfAny('\r', '\n');
            var isComplete = end >= 0 || read.IsCompleted || start.Length == HeaderBytesMax;
            bytes.AdvanceTo(read.Buffer.Start, isComplete ? read.Buffer.Start : read.Buffer.End);
            if (isComplete)
                return end < 0 ? text : text[..end];
        }
    }

    private static char[] MostFrequent(string header)
    {
        var most = Math.Max(1, Candidates.Max(each => header.AsSpan().Count(each)));
        return [.. Candidates.Where(each => header.AsSpan().Count(each) == most)];
    }

    [GeneratedRegex(@"^#TYPE [\w.+]+$")]
    private static partial Regex TypeLine();

    /// <summary>A quoted field, whose end may not have been read yet.</summary>
    [GeneratedRegex("(?<=^|[,;\t|])\"(?:[^\"]|\"\")*\"?")]
    private static partial Regex Quoted();
}
