using System.Globalization;
using System.Text;

namespace RaftLog.Chaos.Clusters;

/// <summary>A record's value: its number, and padding that depends on it, so that a changed byte shows.</summary>
internal static class RecordValue
{
    /// <summary>The number reported for a value that this test did not produce.</summary>
    internal const long Foreign = long.MaxValue - 1;

    internal static string Of(long number, int paddingBytes = 0) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{number}:{new string((char)('a' + (number % 26)), paddingBytes + (int)(number % 200))}"
        );

    internal static long NumberIn(byte[] value, int paddingBytes = 0)
    {
        var text = Encoding.ASCII.GetString(value);
        var colon = text.IndexOf(':', StringComparison.Ordinal);
        return
            colon > 0
            && long.TryParse(text.AsSpan(0, colon), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && Of(number, paddingBytes) == text
            ? number
            : Foreign;
    }
}
