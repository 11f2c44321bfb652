using System.Buffers;
using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace RaftLog.Net;

/// <summary>An accepted connection under TLS, to be put in the place of its <see cref="ConnectionContext.Transport"/>.</summary>
/// <remarks>While the connection is idle, it holds no memory for what may come.</remarks>
public sealed class TlsTransport : IDuplexPipe, IAsyncDisposable
{
    private const int ReadBytesMin = 4096;

    private TlsTransport(SslStream stream, MemoryPool<byte> blocks)
    {
        Stream = stream;
        Input = PipeReader.Create(stream, new StreamPipeReaderOptions(
            blocks, bufferSize: Math.Min(blocks.MaxBufferSize, PinnedBlockMemoryPool.BlockBytes), minimumReadSize: ReadBytesMin, leaveOpen: true, useZeroByteReads: true));
        Output = PipeWriter.Create(stream, new StreamPipeWriterOptions(blocks, leaveOpen: true));
    }

    /// <inheritdoc/>
    public PipeReader Input { get; }

    /// <inheritdoc/>
    public PipeWriter Output { get; }

    /// <summary>What the client has shown; null when it has shown nothing.</summary>
    public X509Certificate2? ClientCertificate => Stream.RemoteCertificate as X509Certificate2;

    /// <summary>For writers that have no use for a pipe's copy.</summary>
    internal SslStream Stream { get; }

    /// <summary>Waits for the client's handshake and answers it.</summary>
    /// <exception cref="System.Security.Authentication.AuthenticationException">The two do not come to terms.</exception>
    /// <exception cref="IOException">The client has left.</exception>
    /// <exception cref="OperationCanceledException">It took too long.</exception>
    public static async Task<TlsTransport> AcceptAsync(ConnectionContext connection, SslServerAuthenticationOptions options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(connection);
        var stream = new SslStream(new DuplexPipeStream(connection.Transport));
        try
        {
            await stream.AuthenticateAsServerAsync(options, cancellationToken);
            return new TlsTransport(stream, connection.Features.Get<IMemoryPoolFeature>()?.MemoryPool ?? MemoryPool<byte>.Shared);
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    /// <summary>Tells the client that nothing more will come, so that it does not take the end for an attack. Nobody reads or writes any more.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await Stream.ShutdownAsync();
        }
        catch (Exception e) when (e is IOException or InvalidOperationException or OperationCanceledException)
        {
            // The client has left before, or the connection was cut off.
        }

        await Stream.DisposeAsync();
    }
}
