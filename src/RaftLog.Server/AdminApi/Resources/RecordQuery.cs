using System.Text;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>A parsed record query. The parameter definitions below describe its fields.</summary>
internal sealed record RecordQuery(
    int? Partition, bool IsNewestFirst, long? Offset, long? TimeMs, byte[]? Search, bool OnlyStable, int Limit, int ValueBytesMax, long ScanBytesMax)
{
    private static readonly ApiParameter InPartition = ApiParameter.Integer("partition", "Only this partition. Without it all are merged by timestamp.", 0, int.MaxValue);
    private static readonly ApiParameter InOrder = new("order", "Which come first. Without it the newest, unless offset or time is given.") { Words = ["newest", "oldest"] };
    private static readonly ApiParameter AtOffset = ApiParameter.Integer("offset", "The offset to begin with. It needs a partition.", 0, long.MaxValue - 1);
    private static readonly ApiParameter AtTime = ApiParameter.Integer("time", "The time to begin with, in milliseconds since 1970.", 0, long.MaxValue - 1);
    private static readonly ApiParameter WithText = new("search", "Only records with this text in key, value or a header. ASCII letters match in any case.");
    private static readonly ApiParameter Size = ApiParameter.Integer("limit", "The most records of a page.", 1, 500, byDefault: 50);
    private static readonly ApiParameter ValueBytes = ApiParameter.Integer("valueBytes", "Each key, value and header is cut after so many bytes.", 0, 16 << 20, byDefault: 64 << 10);
    private static readonly ApiParameter ScanBytes = ApiParameter.Integer("scanBytes", "The page ends once so many bytes were looked at.", 1, 64 << 20, byDefault: 16 << 20);

    private static readonly ApiParameter Isolation = new("isolation", "With uncommitted, also the records of open and aborted transactions.")
    {
        Words = ["committed", "uncommitted"],
        Default = "committed",
    };

    internal static ApiParameter[] Parameters => [InPartition, InOrder, AtOffset, AtTime, WithText, Isolation, Size, ValueBytes, ScanBytes, Paging.Token];

    /// <summary>The sort order that page tokens are bound to.</summary>
    internal string Order => IsNewestFirst ? "newest" : "oldest";

    /// <exception cref="ApiException">The parameters contradict each other.</exception>
    internal static RecordQuery Of(ApiRequest request)
    {
        var (partition, offset, time) = ((int?)request.Integer(InPartition), request.Integer(AtOffset), request.Integer(AtTime));
        if (offset is not null && time is not null) throw ApiException.Invalid("Both offset and time say where to begin. Give one of them.");
        if (offset is not null && partition is null) throw ApiException.Invalid("Each partition counts its own offsets. Give a partition with the offset.");
        var search = request.Text(WithText) is { } text ? Encoding.UTF8.GetBytes(text) : null;
        if (search is not null) Fold(search, search);
        return new RecordQuery(
            partition, request.Text(InOrder) is { } order ? order == "newest" : (offset ?? time) is null, offset, time, search, request.Text(Isolation) == "committed",
            (int)request.Integer(Size).GetValueOrDefault(), (int)request.Integer(ValueBytes).GetValueOrDefault(),
            Math.Min(request.Integer(ScanBytes).GetValueOrDefault(), request.Services.Bulk.ScanBytesMax));
    }

    /// <summary>Lowercases ASCII letters and leaves other bytes unchanged, so the input need not be valid text.</summary>
    internal static void Fold(ReadOnlySpan<byte> bytes, Span<byte> folded)
    {
        for (var i = 0; i < bytes.Length; i++) folded[i] = char.IsAsciiLetterUpper((char)bytes[i]) ? (byte)(bytes[i] | 0x20) : bytes[i];
    }
}
