using System.Diagnostics;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RaftLog.Net;

namespace RaftLog.Server.Hosting;

/// <summary>Runs Kestrel without the Generic Host.</summary>
/// <remarks>
/// The broker has its own configuration, lifetime and routes. <c>WebApplication</c> would add unused ones, which cost
/// several megabytes of memory (ADR 0011).
/// </remarks>
internal sealed class KestrelHost : IAsyncDisposable
{
    private readonly ServiceProvider _services;
    private readonly IServer _server;
    private readonly ILogger _logger;

    internal KestrelHost(SocketBuffers buffers, Action<KestrelServerOptions> listen, ILoggerFactory loggers)
    {
        var services = HostServices().AddSingleton(loggers);
        new ServiceCollector(services).UseSocketTransport(buffers).ConfigureKestrel(listen);
        _services = services.BuildServiceProvider();
        _server = _services.GetRequiredService<IServer>();
        _logger = loggers.CreateLogger("RaftLog.Server");
        SocketBlocks = _services.GetRequiredService<SocketBlockPool>();
    }

    internal SocketBlockPool SocketBlocks { get; }

    /// <summary>Starts accepting connections, and passes every HTTP request to <paramref name="handler"/>.</summary>
    internal Task StartAsync(RequestDelegate handler, CancellationToken cancellationToken) =>
        _server.StartAsync(new Application(handler, _logger), cancellationToken);

    /// <summary>Closes the listeners, and aborts the connections that are still open at the deadline.</summary>
    internal Task StopAsync(CancellationToken deadline) => _server.StopAsync(deadline);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _services.DisposeAsync();

    /// <summary>
    /// Returns the services that Kestrel expects from a host. A native executable contains its Kestrel, so the list is
    /// known. An embedded broker may run on a later version that needs more, so it registers all of a host's services.
    /// </summary>
    private static IServiceCollection HostServices() =>
        RuntimeFeature.IsDynamicCodeSupported
            ? WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ApplicationName = "RaftLog" }).Services
            : new ServiceCollection()
                .AddLogging()
                .AddMetrics()
                .AddSingleton<DiagnosticSource>(static _ => new DiagnosticListener("Microsoft.AspNetCore"));

    private sealed class Application(RequestDelegate handler, ILogger logger) : IHttpApplication<HttpContext>
    {
        public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

        public Task ProcessRequestAsync(HttpContext context) => handler(context);

        // Kestrel has already logged the exception.
        public void DisposeContext(HttpContext context, Exception? exception) =>
            ServerLog.HttpRequestFinished(
                logger,
                context.Request.Method,
                context.Request.Path,
                context.Response.StatusCode
            );
    }

    /// <summary>Collects Kestrel's services, which it registers only with an <see cref="IWebHostBuilder"/>.</summary>
    private sealed class ServiceCollector(IServiceCollection services) : IWebHostBuilder
    {
        public IWebHostBuilder ConfigureServices(Action<IServiceCollection> configureServices)
        {
            configureServices(services);
            return this;
        }

        public IWebHostBuilder ConfigureServices(Action<WebHostBuilderContext, IServiceCollection> configureServices) =>
            ConfigureServices(all => configureServices(new WebHostBuilderContext(), all));

        public IWebHostBuilder ConfigureAppConfiguration(
            Action<WebHostBuilderContext, IConfigurationBuilder> configureDelegate
        ) => throw new NotSupportedException();

        public string? GetSetting(string key) => null;

        public IWebHostBuilder UseSetting(string key, string? value) => throw new NotSupportedException();

        [Obsolete("IWebHost is obsolete.")]
        public IWebHost Build() => throw new NotSupportedException();
    }
}
