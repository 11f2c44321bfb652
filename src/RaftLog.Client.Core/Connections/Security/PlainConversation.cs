using System.Text;

namespace RaftLog.Client.Connections.Security;

/// <summary>PLAIN (RFC 4616): user and password in one token.</summary>
internal sealed class PlainConversation(string username, string password) : ISaslConversation
{
    public string Mechanism => "PLAIN";

    public ValueTask<byte[]> BeginAsync(CancellationToken ct) =>
        ValueTask.FromResult(Encoding.UTF8.GetBytes($"\0{username}\0{password}"));

    public byte[]? EvaluateChallenge(ReadOnlySpan<byte> token) => null;
}
