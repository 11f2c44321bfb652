using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RaftLog.Net;

namespace RaftLog.Server.Hosting;

/// <summary>Builds the ASP.NET Core application that owns a broker's listeners.</summary>
internal static class WebServer
{
    /// <summary>
    /// The application reads no settings from files or the environment, and handles no signals: the broker's options
    /// configure it, and the broker stops it.
    /// </summary>
    internal static WebApplication Build(
        SocketBuffers buffers,
        int socketThreads,
        Action<KestrelServerOptions> listen,
        ILoggerFactory loggers
    )
    {
        // The default content root is the working directory, which may have been deleted.
        var builder = WebApplication.CreateEmptyBuilder(
            new WebApplicationOptions { ApplicationName = "RaftLog", ContentRootPath = AppContext.BaseDirectory }
        );
        builder.Services.AddSingleton<IHostLifetime, PassiveLifetime>();
        builder.Services.Configure<HostOptions>(static host => host.ShutdownTimeout = Timeout.InfiniteTimeSpan);

        // The broker logs its own lifecycle. The host's request log would contain query strings.
        builder
            .Logging.AddProvider(new ForwardingProvider(loggers))
            .SetMinimumLevel(LogLevel.Trace)
            .AddFilter("Microsoft.AspNetCore.Hosting", LogLevel.None)
            .AddFilter("Microsoft.Extensions.Hosting", LogLevel.None)
            .AddFilter("Microsoft.Hosting", LogLevel.None);
        builder.WebHost.UseSocketTransport(buffers, socketThreads).ConfigureKestrel(listen);

        var application = builder.Build();
        var logger = loggers.CreateLogger("RaftLog.Server");
        application.Use(
            async (context, next) =>
            {
                await next(context);
                ServerLog.HttpRequestFinished(
                    logger,
                    context.Request.Method,
                    context.Request.Path,
                    context.Response.StatusCode
                );
            }
        );
        return application;
    }

    /// <summary>Replaces the default lifetime, which would handle the signals of the whole process.</summary>
    private sealed class PassiveLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class ForwardingProvider(ILoggerFactory loggers) : ILoggerProvider
    {
        public ILogger CreateLogger(string categoryName) => loggers.CreateLogger(categoryName);

        public void Dispose()
        {
            // The broker owns the factory.
        }
    }
}
