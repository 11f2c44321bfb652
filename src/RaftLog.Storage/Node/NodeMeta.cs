using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Storage.Node;

/// <summary>
/// The content of <c>meta.json</c>: the data directory's identity. <see cref="Checksum"/> is the hex CRC-32C of the
/// other members as <see cref="Encode"/> writes them, so that a flipped bit cannot yield a different valid identity.
/// </summary>
internal sealed record NodeMeta
{
    public const int InitialFormat = 1;

    /// <summary>The format of a directory that may have a write-ahead log.</summary>
    public const int WalFormat = 2;
    public const int CurrentFormat = WalFormat;
    public const int BytesMax = 64 * 1024;

    [JsonRequired]
    public required int FormatVersion { get; init; }

    [JsonRequired]
    public required int NodeId { get; init; }

    [JsonRequired]
    public required Guid NodeUuid { get; init; }

    /// <summary>Null until the node has joined or formed a cluster.</summary>
    [JsonRequired]
    public required string? ClusterId { get; init; }

    /// <summary>The id of the last boot in which the replicas were known to be intact.</summary>
    [JsonRequired]
    public required string BootId { get; init; }

    [JsonRequired]
    public required string CreatedBy { get; init; }

    /// <summary>
    /// False while the directory is being initialised. The state journal may be missing only during that time.
    /// </summary>
    [JsonRequired]
    public required bool IsComplete { get; init; }

    /// <summary>
    /// The cluster's bootstrap record. Omitted when null, so that the checksums of older files stay valid.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public NodeFormation? Formation { get; init; }

    public string? Checksum { get; init; }

    public byte[] Encode() =>
        JsonSerializer.SerializeToUtf8Bytes(this with { Checksum = ComputeChecksum() }, NodeMetaJson.Default.NodeMeta);

    /// <summary>
    /// The file's format version, which is read first, because a newer file may look different; null when there is
    /// none.
    /// </summary>
    public static int? TryReadFormat(byte[] content)
    {
        try
        {
            using var document = JsonDocument.Parse(content);
            return
                document.RootElement.ValueKind == JsonValueKind.Object
                && document.RootElement.TryGetProperty("formatVersion", out var version)
                && version.ValueKind == JsonValueKind.Number
                && version.TryGetInt32(out var number)
                ? number
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Decodes the file. Returns null and the reason if it is corrupt.</summary>
    public static NodeMeta? TryDecode(byte[] content, out string problem)
    {
        try
        {
            var meta = JsonSerializer.Deserialize(content, NodeMetaJson.Default.NodeMeta);
            problem = "it is empty";
            if (meta is null)
                return null;
            problem = "its checksum does not match its content";
            return meta.Checksum == meta.ComputeChecksum() ? meta : null;
        }
        catch (JsonException e)
        {
            problem = e.Message;
            return null;
        }
    }

    private string ComputeChecksum()
    {
        var content = JsonSerializer.SerializeToUtf8Bytes(this with { Checksum = null }, NodeMetaJson.Default.NodeMeta);
        return Crc32C.Compute(content).ToString("x8", CultureInfo.InvariantCulture);
    }
}

/// <summary>The JSON form of <see cref="Formation"/>.</summary>
internal sealed record NodeFormation
{
    [JsonRequired]
    public required string ClusterId { get; init; }

    [JsonRequired]
    public required NodeVoter[] Voters { get; init; }

    [JsonRequired]
    public required bool IsComplete { get; init; }

    public static NodeFormation? Of(Formation? formation) =>
        formation is null
            ? null
            : new NodeFormation
            {
                ClusterId = formation.ClusterId,
                Voters =
                [
                    .. formation.Voters.Select(static v => new NodeVoter
                    {
                        NodeId = v.Node.Value,
                        NodeUuid = v.NodeUuid,
                    }),
                ],
                IsComplete = formation.IsComplete,
            };

    public Formation ToFormation() =>
        new(
            ClusterId,
            [.. Voters.Select(static v => new FormationVoter(new NodeId(v.NodeId), v.NodeUuid))],
            IsComplete
        );
}

/// <summary>The JSON form of <see cref="FormationVoter"/>.</summary>
internal sealed record NodeVoter
{
    [JsonRequired]
    public required int NodeId { get; init; }

    [JsonRequired]
    public required Guid NodeUuid { get; init; }
}

[JsonSourceGenerationOptions(
    WriteIndented = true,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    NewLine = "\n"
)]
[JsonSerializable(typeof(NodeMeta))]
internal sealed partial class NodeMetaJson : JsonSerializerContext;
