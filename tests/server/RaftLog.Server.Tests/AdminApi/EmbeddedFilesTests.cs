using Microsoft.AspNetCore.Http;
using RaftLog.Server.AdminApi.Serving;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>Serving the console's static files.</summary>
public sealed class EmbeddedFilesTests
{
    private const int PassedOn = 418;
    private const string Browser = "text/html,application/xhtml+xml,*/*;q=0.8";

    private static readonly (string, byte[])[] Files =
    [
        ("/index.html", [1]),
        ("/assets/app-1a2b.js", [2, 3]),
        ("/openapi/v1.json", [4]),
    ];

    [Theory]
    [InlineData("/", Browser, "text/html; charset=utf-8", "no-cache")]
    [InlineData("/assets/app-1a2b.js", "*/*", "text/javascript; charset=utf-8", "max-age=31536000, immutable")]
    public async Task A_file_is_served_with_its_content_type_policy_and_ETag(
        string path,
        string accept,
        string type,
        string caching
    )
    {
        var files = new EmbeddedFiles(hasConsole: true, static () => Files);

        var response = await GetAsync(files, path, accept);

        Assert.Equal(
            (200, type, caching, "nosniff"),
            (
                response.StatusCode,
                response.ContentType,
                $"{response.Headers.CacheControl}",
                $"{response.Headers.XContentTypeOptions}"
            )
        );
        Assert.StartsWith(
            "default-src 'none'; script-src 'self';",
            response.Headers.ContentSecurityPolicy,
            StringComparison.Ordinal
        );
        Assert.Equal(response.ContentLength, response.Body.Length);
        Assert.Equal(304, (await GetAsync(files, path, accept, response.Headers.ETag)).StatusCode);
    }

    [Theory]
    [InlineData(true, "/", "*/*", PassedOn)]
    [InlineData(true, "/assets/absent.js", "*/*", PassedOn)]
    [InlineData(true, "/console", Browser, 302)]
    [InlineData(false, "/", Browser, PassedOn)]
    [InlineData(false, "/console", Browser, PassedOn)]
    [InlineData(false, "/assets/app-1a2b.js", "*/*", PassedOn)]
    [InlineData(false, "/openapi/v1.json", "*/*", 200)]
    public async Task Only_browsers_get_the_console_and_only_while_it_is_on(
        bool hasConsole,
        string path,
        string accept,
        int status
    ) =>
        Assert.Equal(
            status,
            (await GetAsync(new EmbeddedFiles(hasConsole, static () => Files), path, accept)).StatusCode
        );

    [Fact]
    public async Task Probes_and_scrapes_read_no_file()
    {
        var files = new EmbeddedFiles(hasConsole: true, static () =>
            throw new InvalidOperationException("The files were read.")
        );

        foreach (var path in (string[])["/", "/metrics", "/healthz"])
            Assert.Equal(PassedOn, (await GetAsync(files, path, "*/*")).StatusCode);
    }

    private static async Task<HttpResponse> GetAsync(
        EmbeddedFiles files,
        string path,
        string accept,
        string? known = null
    )
    {
        var context = new DefaultHttpContext
        {
            Request =
            {
                Method = "GET",
                Path = path,
                Headers = { Accept = accept, IfNoneMatch = known },
            },
            Response = { Body = new MemoryStream() },
        };
        await files.InvokeAsync(context, static passed =>
        {
            passed.Response.StatusCode = PassedOn;
            return Task.CompletedTask;
        });
        return context.Response;
    }
}
