using System.Collections.Frozen;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;

namespace RaftLog.Server.AdminApi;

/// <summary>Serves the files that are built into the broker: the console's, and the OpenAPI document. They are read at the first request for one.</summary>
/// <param name="hasConsole">What <c>admin.console</c> says.</param>
/// <param name="read">Reads the files, by their paths.</param>
internal sealed class EmbeddedFiles(bool hasConsole, Func<IEnumerable<(string Path, byte[] Bytes)>> read)
{
    /// <summary>The page loads its own files and asks its own broker. Nothing inline runs, whatever a record holds.</summary>
    internal const string Policy = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; font-src 'self'; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    private const string Index = "/index.html";

    /// <summary>Names in it have a hash of their content.</summary>
    private const string Assets = "/assets/";

    private readonly Lazy<FrozenDictionary<string, (byte[] Bytes, byte[] Hash)>> _files =
        new(() => read().ToFrozenDictionary(static file => file.Path, static file => (file.Bytes, SHA256.HashData(file.Bytes)), StringComparer.Ordinal));

    /// <summary>The resources that the project file names <c>web/...</c>.</summary>
    internal static IEnumerable<(string Path, byte[] Bytes)> OfAssembly()
    {
        const string Root = "web";
        var assembly = typeof(EmbeddedFiles).Assembly;
        foreach (var name in assembly.GetManifestResourceNames().Where(static name => name.StartsWith(Root + "/", StringComparison.Ordinal)))
        {
            using var stream = assembly.GetManifestResourceStream(name)!; // it was listed
            var bytes = new byte[stream.Length];
            stream.ReadExactly(bytes);
            yield return (name[Root.Length..].Replace('\\', '/'), bytes);
        }
    }

    /// <summary>Answers a request for a file, and passes on the rest.</summary>
    internal Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        var (request, headers) = (context.Request, context.Response.Headers);
        var path = request.Path.Value ?? "";
        if (!HttpMethods.IsGet(request.Method) && !HttpMethods.IsHead(request.Method)) return next(context);
        if (!hasConsole && path != ApiEndpoint.DocumentPath) return next(context);
        if (path == "/")
        {
            headers.Vary = "Accept";
            if (request.Headers.Accept.ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase)) path = Index;
        }
        else if (path is "/console" or "/console/" && _files.Value.ContainsKey(Index))
        {
            context.Response.Redirect("/");
            return Task.CompletedTask;
        }

        if (ContentTypeOf(path) is not { } contentType || !_files.Value.TryGetValue(path, out var file)) return next(context);
        headers.ContentSecurityPolicy = Policy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        headers.CacheControl = path.StartsWith(Assets, StringComparison.Ordinal) ? "max-age=31536000, immutable" : "no-cache";
        return HttpAnswer.IsUnchanged(context, file.Hash) ? Task.CompletedTask : HttpAnswer.WriteAsync(context, contentType, file.Bytes);
    }

    private static string? ContentTypeOf(string path) => Path.GetExtension(path.AsSpan()) switch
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
