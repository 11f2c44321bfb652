using System.Text;
using RaftLog.Records;

namespace RaftLog.Replication.Tests.Compaction;

/// <summary>
/// Records as text: <c>a=1</c>, the tombstone <c>a=</c>, <c>=1</c> without a key, and <c>marker</c>. Read back, they
/// begin with their offsets: <c>7:a=1</c>.
/// </summary>
internal static class TextRecords
{
    internal static byte[] ToBatch(
        IEnumerable<string> records,
        RecordBatchOptions? options = null,
        long timestampMs = 1000
    )
    {
        var builder = new RecordBatchBuilder(options);
        foreach (var parts in records.Select(record => record.Split('=')))
            builder.Append(timestampMs, BytesOf(parts[0]), BytesOf(parts[1]));
        return builder.ToArray();

        static byte[]? BytesOf(string text) => text.Length == 0 ? null : Encoding.UTF8.GetBytes(text);
    }

    internal static List<string> Of(byte[] batch)
    {
        Assert.True(RecordBatch.HasValidCrc(batch));
        using var reader = new RecordBatchReader(batch, 1 << 20);
        var (found, text) = (new List<string>(), Encoding.UTF8);
        for (var records = reader.Records; records.MoveNext(); )
        {
            var record = records.Current;
            var content = reader.Header.IsControl
                ? "marker"
                : $"{text.GetString(record.Key.Span)}={text.GetString(record.Value.Span)}";
            found.Add($"{reader.Header.BaseOffset + record.OffsetDelta}:{content}");
        }

        return found;
    }
}
