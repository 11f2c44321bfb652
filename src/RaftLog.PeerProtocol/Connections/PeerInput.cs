using System.IO.Pipelines;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>The receiving half of a connection.</summary>
/// <param name="Pipe">The received bytes.</param>
/// <param name="Source">
/// The stream that fills <paramref name="Pipe"/> on demand, and may be read directly while the pipe is empty. Null if
/// the pipe reads ahead.
/// </param>
internal readonly record struct PeerInput(PipeReader Pipe, Stream? Source);
