using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using RaftLog.Schemas;
using RaftLog.Server.SchemaRegistry.Resources;
using RaftLog.Server.Security.Authentication;

namespace RaftLog.Server.SchemaRegistry.Http;

/// <summary>Serves the registry's port: authenticates a request, reads its body and writes the response.</summary>
internal sealed class RegistryEndpoint(RegistryAuthenticator authenticator)
{
    /// <summary>Leaves room for the JSON escapes of the largest schema.</summary>
    private const int BodyBytesMax = 4 * SchemaLimits.BytesMax;

    /// <summary>The limit on the bodies of all running requests. The connection limit bounds their number.</summary>
    private const int HeldBytesMax = 32 << 20;

    private volatile Opened? _opened;
    private long _heldBytes;

    internal void Open(RegistryService registry, AuthenticationServices authentication) =>
        _opened = new(registry, authentication);

    internal async Task ServeAsync(HttpContext context)
    {
        var started = Stopwatch.GetTimestamp();
        var (method, target) = RequestLineOf(context);
        var response = await RespondAsync(context, method, target);
        _opened?.Registry.Metrics.CountRequest(
            RegistryRoutes.LabelOf(method, target),
            response.Status,
            Stopwatch.GetElapsedTime(started)
        );
        var http = context.Response;
        (http.StatusCode, http.ContentLength) = (response.Status, response.Body.Length);
        http.ContentType = context
            .Request.Headers.Accept.ToString()
            .StartsWith("application/json", StringComparison.Ordinal)
            ? "application/json"
            : "application/vnd.schemaregistry.v1+json";
        http.Headers.XContentTypeOptions = "nosniff";
        if (response.Status == StatusCodes.Status401Unauthorized)
            authenticator.Challenge(http);
        await http.Body.WriteAsync(response.Body, context.RequestAborted);
    }

    private static (string Method, string Target) RequestLineOf(HttpContext context)
    {
        // Only the raw target distinguishes a slash from the %2F in a subject such as shop/money.proto.
        var http = context.Features.GetRequiredFeature<IHttpRequestFeature>();
        return (
            HttpMethods.IsHead(http.Method) ? HttpMethods.Get : http.Method,
            http.RawTarget is ['/', ..] ? http.RawTarget : context.Request.Path.ToUriComponent() + http.QueryString
        );
    }

    private async Task<RegistryResponse> RespondAsync(HttpContext context, string method, string target)
    {
        using var body = new MemoryStream();
        try
        {
            var (registry, authentication) = _opened
                ?? throw new RegistryException(
                    RegistryError.Unavailable,
                    "This broker is starting. Retry after it has joined its cluster."
                );
            var client = await authenticator.AuthenticateAsync(context, authentication);
            await ReadBodyAsync(context, body);
            return await registry.SendAsync(
                new(
                    method,
                    target,
                    RegistrySender.Of(client),
                    body.ToArray(),
                    context.Request.Headers.ContainsKey("Confluent-Accept-Unknown-Properties")
                ),
                context.RequestAborted
            );
        }
        catch (RegistryException e)
        {
            return RegistryResponse.Failed(e.Error, e.Message);
        }
        catch (BadHttpRequestException e)
        {
            return RegistryResponse.Failed((RegistryError)e.StatusCode, e.Message);
        }
        finally
        {
            Interlocked.Add(ref _heldBytes, -body.Length);
        }
    }

    private async Task ReadBodyAsync(HttpContext context, MemoryStream body)
    {
        for (var isCompleted = false; !isCompleted; )
        {
            var read = await context.Request.BodyReader.ReadAsync(context.RequestAborted);
            foreach (var segment in read.Buffer)
                body.Write(segment.Span);
            var held = Interlocked.Add(ref _heldBytes, read.Buffer.Length);
            context.Request.BodyReader.AdvanceTo(read.Buffer.End);
            isCompleted = read.IsCompleted;
            if (body.Length > BodyBytesMax)
                throw new RegistryException(
                    RegistryError.RequestTooLarge,
                    $"The request has more than {BodyBytesMax} bytes. A schema may have {SchemaLimits.BytesMax} bytes."
                );
            if (body.Length > 0 && held > HeldBytesMax)
                throw new RegistryException(
                    RegistryError.TooManyRequests,
                    $"The running requests exceed {HeldBytesMax} bytes. Retry the request."
                );
        }
    }

    private sealed record Opened(RegistryService Registry, AuthenticationServices Authentication);
}
