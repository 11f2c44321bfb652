using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using RaftLog.Azure;
using RaftLog.S3;
using RaftLog.Storage.Objects;

namespace RaftLog.Server.Tests.ObjectStores;

/// <summary>An HTTP server on loopback that records requests, and responds as the test says.</summary>
internal sealed class MockStore : IAsyncDisposable
{
    private readonly WebApplication _server;
    private readonly List<IDisposable> _clients = [];

    private MockStore(Func<HttpContext, Task>? respond, X509Certificate2? certificate)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listener =>
                {
                    if (certificate is not null)
                        listener.UseHttps(certificate);
                }))
            .UseKestrelHttpsConfiguration();
        _server = builder.Build();
        _server.Run(async context =>
        {
            await context.Request.Body.CopyToAsync(Stream.Null);
            Requests.Enqueue(
                context.Request.Headers.ToDictionary(
                    static each => each.Key,
                    static each => $"{each.Value}",
                    StringComparer.OrdinalIgnoreCase
                )
            );
            context.Response.StatusCode = context.Request.Headers.ContainsKey("x-ms-blob-type") ? 201 : 200;
            await (respond?.Invoke(context) ?? Task.CompletedTask);
        });
    }

    /// <summary>The headers of each request.</summary>
    internal ConcurrentQueue<Dictionary<string, string>> Requests { get; } = [];

    internal static async Task<MockStore> StartAsync(
        Func<HttpContext, Task>? respond = null,
        X509Certificate2? certificate = null
    )
    {
        var store = new MockStore(respond, certificate);
        await store._server.StartAsync();
        return store;
    }

    /// <summary>Responds with an error in the format of both S3 and Azure.</summary>
    internal static Task FailAsync(HttpContext context, int status, string code)
    {
        (context.Response.StatusCode, context.Response.ContentType) = (status, "application/xml");
        context.Response.Headers["x-ms-error-code"] = code;
        return context.Response.WriteAsync($"<Error><Code>{code}</Code><Message>Rejected.</Message></Error>");
    }

    internal IObjectStore Connect(string api, X509Certificate2Collection? authorities = null, string? kmsKeyId = null)
    {
        var url = _server.Urls.Single();
        IObjectStore store =
            api == "azure"
                ? new AzureObjectStore(
                    new("account", "container", "", $"{url}/account", static () => "AAAA") { Authorities = authorities }
                )
                : new S3ObjectStore(
                    new("bucket", "", "us-east-1", url, static () => ("id", "secret"))
                    {
                        Authorities = authorities,
                        KmsKeyId = kmsKeyId,
                    }
                );
        _clients.Add((IDisposable)store);
        return store;
    }

    public ValueTask DisposeAsync()
    {
        _clients.ForEach(static client => client.Dispose());
        return _server.DisposeAsync();
    }
}
