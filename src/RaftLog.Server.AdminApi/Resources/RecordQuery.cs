using RaftLog.Server.AdminApi.Requests;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>A parsed record query. The parameter definitions below describe its fields.</summary>
internal sealed record RecordQuery(
    int? Partition,
    bool IsNewestFirst,
    long? Offset,
    long? TimeMs,
    TextSearch? Search,
    bool IsReadCommitted,
    int Limit,
    int ValueBytesMax,
    long ScanBytesMax
)
{
    private static readonly ApiParameter InPartition = ApiParameter.Integer(
        "partition",
        "Only this partition. By default, all partitions are merged by timestamp.",
        0,
        int.MaxValue
    );
    private static readonly ApiParameter InOrder = new(
        "order",
        "The sort order. Defaults to newest first, or to oldest first if offset or time is set."
    )
    {
        AllowedValues = ["newest", "oldest"],
    };
    private static readonly ApiParameter AtOffset = ApiParameter.Integer(
        "offset",
        "The start offset. Requires partition.",
        0,
        long.MaxValue - 1
    );
    private static readonly ApiParameter AtTime = ApiParameter.Integer(
        "time",
        "The start time, in Unix milliseconds.",
        0,
        long.MaxValue - 1
    );
    private static readonly ApiParameter WithText = new(
        "search",
        "Only records with this text in the key, the value or a header (case-insensitive). In JSON, escapes and the white space around punctuation are ignored. Data with a registered schema is also searched as JSON."
    );
    private static readonly ApiParameter WithField = new(
        "where",
        $"Only records whose JSON value meets {FieldFilter.Syntax}."
    );
    private static readonly ApiParameter Size = ApiParameter.Integer(
        "limit",
        "The maximum number of records per page.",
        1,
        500,
        defaultValue: 50
    );
    private static readonly ApiParameter ValueBytes = ApiParameter.Integer(
        "valueBytes",
        "Each key, value and header is truncated to this many bytes.",
        0,
        16 << 20,
        defaultValue: 64 << 10
    );
    private static readonly ApiParameter ScanBytes = ApiParameter.Integer(
        "scanBytes",
        "The page ends after this many bytes have been scanned.",
        1,
        64 << 20,
        defaultValue: 16 << 20
    );

    private static readonly ApiParameter Isolation = new(
        "isolation",
        "The isolation level. Use uncommitted to include records of open and aborted transactions."
    )
    {
        AllowedValues = ["committed", "uncommitted"],
        Default = "committed",
    };

    private static readonly ApiParameter InternalFormat = new(
        "internalFormat",
        "Use json to return and search the keys and values of __consumer_offsets and __transaction_state as JSON. Records of an unknown type stay raw."
    )
    {
        AllowedValues = ["raw", "json"],
        Default = "raw",
    };

    internal static ApiParameter[] Parameters =>
        [
            InPartition,
            InOrder,
            AtOffset,
            AtTime,
            WithText,
            WithField,
            Isolation,
            InternalFormat,
            Size,
            ValueBytes,
            ScanBytes,
            Paging.Token,
        ];

    /// <summary>Converts each record before it is searched and returned; null to use the stored bytes.</summary>
    internal InternalRecordJson? InternalDecoder { get; private init; }

    /// <summary>The condition on the value, which applies together with the search.</summary>
    internal FieldFilter? Where { get; private init; }

    internal bool IsFiltered => Search is not null || Where is not null;

    /// <summary>The number of headers to return for each record.</summary>
    internal int HeadersMax { get; private init; } = 100;

    /// <summary>The sort order that page tokens are bound to.</summary>
    internal string Order => IsNewestFirst ? "newest" : "oldest";

    /// <exception cref="ApiException">The parameters contradict each other.</exception>
    internal static RecordQuery Of(ApiRequest request)
    {
        var (partition, offset, time) = (
            (int?)request.Integer(InPartition),
            request.Integer(AtOffset),
            request.Integer(AtTime)
        );
        if (offset is not null && time is not null)
            throw ApiException.Invalid("The parameters offset and time are mutually exclusive. Specify only one.");
        if (offset is not null && partition is null)
            throw ApiException.Invalid("Offsets are per partition. Specify a partition with the offset.");
        return new RecordQuery(
            partition,
            request.Text(InOrder) is { } order ? order == "newest" : (offset ?? time) is null,
            offset,
            time,
            request.Text(WithText) is { } text ? new(text) : null,
            request.Text(Isolation) == "committed",
            (int)request.Integer(Size).GetValueOrDefault(),
            (int)request.Integer(ValueBytes).GetValueOrDefault(),
            Math.Min(request.Integer(ScanBytes).GetValueOrDefault(), request.Services.Bulk.ScanBytesMax)
        )
        {
            Where = request.Text(WithField) is { } condition ? ParseFilter(condition) : null,
            InternalDecoder = request.Text(InternalFormat) == "json" ? InternalRecordJson.ForTopic(request.Name) : null,
        };
    }

    /// <summary>Returns the query of a cursor that reads forwards, and truncates nothing.</summary>
    internal static RecordQuery OfWholeRecords(bool isReadCommitted) =>
        new(
            null,
            IsNewestFirst: false,
            null,
            null,
            null,
            isReadCommitted,
            Limit: int.MaxValue,
            ValueBytesMax: int.MaxValue,
            ScanBytesMax: long.MaxValue
        )
        {
            HeadersMax = int.MaxValue,
        };

    private static FieldFilter ParseFilter(string condition)
    {
        try
        {
            return FieldFilter.Parse(condition);
        }
        catch (FormatException e)
        {
            throw ApiException.Invalid($"The parameter {WithField.Name} is '{condition}'. It must be {e.Message}.");
        }
    }
}
