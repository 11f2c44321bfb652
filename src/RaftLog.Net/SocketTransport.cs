using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RaftLog.Net.Polling;

namespace RaftLog.Net;

/// <summary>Configures the socket transport for the binary protocols.</summary>
public static class SocketTransport
{
    /// <summary>
    /// The buffer limit of a connection's pipes, in bytes. A pipe pauses when this many bytes are received but unread,
    /// or written but unsent. The limit is large enough that pipelined batches of 1 MiB do not stall.
    /// </summary>
    public const long BufferBytesMax = 4L << 20;

    /// <summary>
    /// The number of connections that may wait to be accepted. It is large because all clients reconnect at once after
    /// a restart.
    /// </summary>
    public const int Backlog = 1024;

    /// <summary>
    /// The environment variable that makes the runtime run socket completions on its polling threads.
    /// </summary>
    public const string InlineCompletionsVariable = "DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS";

    /// <summary>
    /// True if this process allows handlers on socket threads, as the broker's executable does. An application that
    /// embeds a broker usually does not, and its loggers and callbacks may block.
    /// </summary>
    public static bool AllowsInlineCompletions => Environment.GetEnvironmentVariable(InlineCompletionsVariable) == "1";

    /// <summary>The number of file descriptors that a server's own socket threads hold.</summary>
    public static int PollerFiles(int socketThreads) =>
        AllowsInlineCompletions && Epoll.IsSupported ? SocketPollers.CountFor(socketThreads) * SocketPoller.Files : 0;

    /// <summary>
    /// Configures Kestrel's socket transport with RaftLog's memory pool and listeners. Kestrel registers its own pool
    /// of 4 KiB blocks and the last registration wins, so the order of these calls matters.
    /// </summary>
    public static IWebHostBuilder UseSocketTransport(this IWebHostBuilder host) =>
        host.UseSocketTransport(new SocketBuffers(), SocketPoller.Threads);

    /// <summary>
    /// Configures the transport with the given buffer sizes, and registers the <see cref="SocketBlockPool"/> as a
    /// service.
    /// </summary>
    public static IWebHostBuilder UseSocketTransport(
        this IWebHostBuilder host,
        SocketBuffers buffers,
        int socketThreads
    ) =>
        host.UseKestrelCore()
            .UseSockets(options => Tune(options, buffers))
            .ConfigureServices(services =>
            {
                var pool = new SocketBlockPool { BlockLength = buffers.BlockBytes };
                services.AddSingleton(pool);
                services.AddSingleton<IMemoryPoolFactory<byte>>(_ => new SocketBlockPoolFactory(pool));
                services.AddSingleton<IConnectionListenerFactory>(provider => new SocketListenerFactory(
                    provider.GetRequiredService<IOptionsFactory<SocketTransportOptions>>(),
                    provider.GetRequiredService<ILoggerFactory>(),
                    pool,
                    socketThreads
                ));
            });

    /// <summary>
    /// Enables inline scheduling: a request runs on the thread that received it, and a response is sent on the thread
    /// that completed it. Nothing on those paths may block.
    /// </summary>
    private static void Tune(SocketTransportOptions options, SocketBuffers buffers)
    {
        options.UnsafePreferInlineScheduling = true;
        options.NoDelay = true;
        options.Backlog = Backlog;
        options.MaxReadBufferSize = buffers.PipeBytesMax;
        options.MaxWriteBufferSize = buffers.PipeBytesMax;
    }
}
