using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using RaftLog.Records;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Node;

/// <summary>
/// The content of <c>age.json</c>: one line of JSON, then that line's CRC-32C in hex. Unknown members from later
/// releases are ignored.
/// </summary>
internal sealed record GenerationFile
{
    private const byte LineEnd = (byte)'\n';

    [JsonRequired]
    public required long Age { get; init; }

    /// <summary>
    /// True from a rollback until the state journal again has every replica that the cluster expects on this broker.
    /// </summary>
    public bool IsForgetful { get; init; }

    /// <summary>
    /// With <see cref="BornAt"/>, the identity of the file that this content was written to; null if the file system
    /// provides none.
    /// </summary>
    public required ulong? Inode { get; init; }

    public required long? BornAt { get; init; }

    [JsonRequired]
    public required PeerGeneration[] Peers { get; init; }

    [JsonIgnore]
    public FileIdentity? Identity =>
        Inode is { } inode && BornAt is { } bornAt ? new FileIdentity(inode, bornAt) : null;

    public byte[] Encode()
    {
        var line = JsonSerializer.SerializeToUtf8Bytes(this, GenerationJson.Default.GenerationFile);
        return [.. line, LineEnd, .. Encoding.ASCII.GetBytes(ChecksumOf(line)), LineEnd];
    }

    /// <summary>Decodes the file. Returns null and the reason if it is corrupt.</summary>
    public static GenerationFile? TryDecode(ReadOnlySpan<byte> content, out string problem)
    {
        problem = "its checksum does not match its content";
        var end = content.IndexOf(LineEnd);
        if (
            end < 0
            || !content[(end + 1)..].TrimEnd(LineEnd).SequenceEqual(Encoding.ASCII.GetBytes(ChecksumOf(content[..end])))
        )
            return null;
        try
        {
            return JsonSerializer.Deserialize(content[..end], GenerationJson.Default.GenerationFile);
        }
        catch (JsonException e)
        {
            problem = e.Message;
            return null;
        }
    }

    private static string ChecksumOf(ReadOnlySpan<byte> line) =>
        Crc32C.Compute(line).ToString("x8", CultureInfo.InvariantCulture);
}

/// <summary>The recorded generation of a peer's data directory.</summary>
internal sealed record PeerGeneration
{
    [JsonRequired]
    public required Guid NodeUuid { get; init; }

    /// <summary>The peer's incarnation that reported <see cref="Age"/>.</summary>
    [JsonRequired]
    public required Guid Incarnation { get; init; }

    [JsonRequired]
    public required long Age { get; init; }

    /// <summary>The highest generation reported by earlier incarnations; 0 if none.</summary>
    [JsonRequired]
    public required long Before { get; init; }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(GenerationFile))]
internal sealed partial class GenerationJson : JsonSerializerContext;
