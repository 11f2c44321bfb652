using System.Text;

namespace RaftLog.Client.Tests.Hosting;

/// <summary>Reads text, and throws for the text <c>unreadable</c>.</summary>
internal sealed class FailingDeserializer : IDeserializer<string>
{
    public string Deserialize(ReadOnlySpan<byte> data, in SerializationContext context) =>
        data.SequenceEqual("unreadable"u8) ? throw new FormatException("unreadable") : Encoding.UTF8.GetString(data);
}
