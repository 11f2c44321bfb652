using System.Buffers;
using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace RaftLog.Net;

/// <summary>
/// The TLS layer of an accepted connection. Replaces the connection's <see cref="ConnectionContext.Transport"/>.
/// </summary>
/// <remarks>An idle connection holds no receive buffer.</remarks>
public sealed class TlsTransport : IDuplexPipe, IAsyncDisposable
{
    private const int ReadBytesMin = 4096;

    /// <summary>A client that has stopped reading must not keep a closing connection open.</summary>
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(1);

    private TlsTransport(SslStream stream, MemoryPool<byte> blocks)
    {
        Stream = stream;
        Input = PipeReader.Create(
            stream,
            new StreamPipeReaderOptions(
                blocks,
                bufferSize: Math.Min(blocks.MaxBufferSize, SocketBlockPool.BlockBytes),
                minimumReadSize: ReadBytesMin,
                leaveOpen: true,
                useZeroByteReads: true
            )
        );
        Output = PipeWriter.Create(stream, new StreamPipeWriterOptions(blocks, leaveOpen: true));
    }

    /// <inheritdoc/>
    public PipeReader Input { get; }

    /// <inheritdoc/>
    public PipeWriter Output { get; }

    /// <summary>The certificate that the client presented; null if none.</summary>
    public X509Certificate2? ClientCertificate => Stream.RemoteCertificate as X509Certificate2;

    /// <summary>The underlying stream, for writers that bypass the pipe to avoid a copy.</summary>
    internal SslStream Stream { get; }

    /// <summary>Performs the server side of the TLS handshake.</summary>
    /// <exception cref="System.Security.Authentication.AuthenticationException">The handshake failed.</exception>
    /// <exception cref="IOException">The client disconnected.</exception>
    /// <exception cref="OperationCanceledException">The handshake timed out.</exception>
    public static async Task<TlsTransport> AcceptAsync(
        ConnectionContext connection,
        SslServerAuthenticationOptions options,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(connection);
        var stream = new SslStream(new DuplexPipeStream(connection.Transport));
        try
        {
            await stream.AuthenticateAsServerAsync(options, cancellationToken);
            return new TlsTransport(
                stream,
                connection.Features.Get<IMemoryPoolFeature>()?.MemoryPool ?? MemoryPool<byte>.Shared
            );
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Sends close_notify, so that the client does not suspect a truncation attack. All reads and writes must have
    /// finished.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await Stream.ShutdownAsync().WaitAsync(ShutdownTimeout);
        }
        catch (Exception e)
            when (e is IOException or InvalidOperationException or OperationCanceledException or TimeoutException)
        {
            // The client has disconnected or stopped reading, or the connection was aborted.
        }

        await Stream.DisposeAsync();
    }
}
