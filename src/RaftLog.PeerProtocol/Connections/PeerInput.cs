using System.IO.Pipelines;
using RaftLog.Net.Polling;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>The receiving half of a connection.</summary>
/// <param name="Pipe">The received bytes.</param>
/// <param name="Source">
/// The stream that fills <paramref name="Pipe"/> on demand, and may be read directly while the pipe is empty. Null if
/// there is no such stream.
/// </param>
internal readonly record struct PeerInput(PipeReader Pipe, Stream? Source)
{
    /// <summary>False if the pipe reads ahead.</summary>
    internal bool CanReceiveInPlace => Source is not null || Pipe is PolledReader;

    /// <summary>Receives without the pipe, which must be empty. Returns 0 at the end of the stream.</summary>
    internal ValueTask<int> ReceiveInPlaceAsync(Memory<byte> destination) =>
        Source is null ? ((PolledReader)Pipe).ReceiveAsync(destination) : Source.ReadAsync(destination);
}
