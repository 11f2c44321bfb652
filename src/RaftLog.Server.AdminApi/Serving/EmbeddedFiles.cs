using System.Collections.Frozen;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using RaftLog.Admin;

namespace RaftLog.Server.AdminApi.Serving;

/// <summary>
/// Serves the embedded console files and OpenAPI document. They are loaded when the first file is requested.
/// </summary>
/// <param name="hasConsole">The value of <c>admin.console</c>.</param>
/// <param name="read">Loads the files with their paths.</param>
internal sealed class EmbeddedFiles(bool hasConsole, Func<IEnumerable<(string Path, byte[] Bytes)>> read)
{
    /// <summary>
    /// The Content Security Policy. It allows only same-origin resources and requests, and no inline scripts, so record
    /// content can never execute.
    /// </summary>
    internal const string Policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; font-src 'self'; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    private const string Index = "/index.html";

    /// <summary>File names under this path contain a content hash.</summary>
    private const string Assets = "/assets/";

    private readonly Lazy<FrozenDictionary<string, (byte[] Bytes, byte[] Hash)>> _files = new(() =>
        read()
            .ToFrozenDictionary(
                static file => file.Path,
                static file => (file.Bytes, SHA256.HashData(file.Bytes)),
                StringComparer.Ordinal
            )
    );

    /// <summary>Loads the embedded resources named <c>web/...</c> in the project file.</summary>
    internal static IEnumerable<(string Path, byte[] Bytes)> OfAssembly()
    {
        const string Root = "web";
        var assembly = typeof(EmbeddedFiles).Assembly;
        foreach (
            var name in assembly
                .GetManifestResourceNames()
                .Where(static name => name.StartsWith(Root + "/", StringComparison.Ordinal))
        )
        {
            using var stream = assembly.GetManifestResourceStream(name)!; // the name came from the manifest
            var bytes = new byte[stream.Length];
            stream.ReadExactly(bytes);
            yield return (name[Root.Length..].Replace('\\', '/'), bytes);
        }
    }

    /// <summary>Serves file requests, and passes other requests to the next middleware.</summary>
    internal Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        var (request, headers) = (context.Request, context.Response.Headers);
        var path = request.Path.Value ?? "";
        if (!HttpMethods.IsGet(request.Method) && !HttpMethods.IsHead(request.Method))
            return next(context);
        if (!hasConsole && path != AdminContract.OpenApiPath)
            return next(context);
        if (path == "/")
        {
            headers.Vary = "Accept";
            if (request.Headers.Accept.ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase))
                path = Index;
        }
        else if (path is "/console" or "/console/" && _files.Value.ContainsKey(Index))
        {
            context.Response.Redirect("/");
            return Task.CompletedTask;
        }

        if (ContentTypeOf(path) is not { } contentType || !_files.Value.TryGetValue(path, out var file))
            return next(context);
        headers.ContentSecurityPolicy = Policy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        headers.CacheControl = path.StartsWith(Assets, StringComparison.Ordinal)
            ? "max-age=31536000, immutable"
            : "no-cache";
        return HttpResponseWriter.IsUnchanged(context, file.Hash)
            ? Task.CompletedTask
            : HttpResponseWriter.WriteAsync(context, contentType, file.Bytes);
    }

    private static string? ContentTypeOf(string path) =>
        Path.GetExtension(path.AsSpan()) switch
        {
            ".html" => "text/html; charset=utf-8",
            ".js" => "text/javascript; charset=utf-8",
            ".css" => "text/css; charset=utf-8",
            ".txt" => "text/plain; charset=utf-8",
            ".json" => "application/json; charset=utf-8",
            ".svg" => "image/svg+xml",
            ".png" => "image/png",
            ".ico" => "image/x-icon",
            ".woff2" => "font/woff2",
            _ => null,
        };
}
