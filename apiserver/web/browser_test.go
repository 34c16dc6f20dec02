package web

import (
	"context"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

var (
	serveOn  = flag.String("serve", "", "serve the page on this address, to look at it, instead of testing")
	upstream = flag.String("upstream", "", "with -serve: URL of an apiserver whose cluster is shown, instead of an invented one")
)

func TestMain(m *testing.M) {
	flag.Parse()
	if *serveOn == "" {
		code := m.Run()
		if browser() != nil {
			_ = chromedp.Cancel(browser()) // it may have ended already
		}
		os.Exit(code)
	}
	var handler http.Handler = newMock(36, 2000)
	if *upstream != "" {
		target, err := url.Parse(*upstream)
		if err != nil {
			panic(err)
		}
		mux := http.NewServeMux()
		mux.Handle("/api/", &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }})
		mux.Handle("/", Handler())
		handler = mux
	}
	panic(http.ListenAndServe(*serveOn, handler))
}

// page is the dashboard in a real Chromium, before an invented cluster.
type page struct {
	t       *testing.T
	ctx     context.Context
	cluster *mock
}

// browser starts Chromium once; nil: there is none.
var browser = sync.OnceValue(func() context.Context {
	for _, name := range []string{"chromium-headless-shell", "chromium", "google-chrome"} {
		if path, err := exec.LookPath(name); err == nil {
			options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(path), chromedp.NoSandbox, chromedp.DisableGPU, chromedp.WSURLReadTimeout(2*time.Minute), chromedp.Env("HOME="+os.TempDir()))
			allocator, _ := chromedp.NewExecAllocator(context.Background(), options...)                                                                                 //nolint:govet // it ends with the tests
			ctx, _ := chromedp.NewContext(allocator, chromedp.WithBrowserOption(chromedp.WithDialTimeout(2*time.Minute)), chromedp.WithErrorf(func(string, ...any) {})) //nolint:govet // a newer Chromium says things that are not known here
			return ctx
		}
	}
	return nil
})

// browse opens the page. Without Chromium the test fails.
func browse(t *testing.T, cluster *mock, address string, width, height int64, more ...chromedp.EmulateViewportOption) *page {
	t.Helper()
	if browser() == nil {
		t.Fatal("chromium is not installed; run tools/setup.sh")
	}
	require.NoError(t, chromedp.Run(browser()))
	server := httptest.NewServer(cluster)
	ctx, end := chromedp.NewContext(browser())
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	t.Cleanup(func() { cancel(); end(); server.CloseClientConnections(); server.Close() })
	p := &page{t, ctx, cluster}
	p.do(chromedp.EmulateViewport(width, height, more...), chromedp.Navigate(server.URL+"/"+address))
	return p
}

func (p *page) do(actions ...chromedp.Action) {
	p.t.Helper()
	require.NoError(p.t, chromedp.Run(p.ctx, actions...))
}

// script gives what JavaScript says, as text.
func (p *page) script(code string) (text string) {
	p.t.Helper()
	p.do(chromedp.Evaluate("String("+code+")", &text))
	return text
}

const textsOf = "[...document.querySelectorAll(%q)].map((one) => one.innerText).join(' | ')"

func (p *page) text(selector string) string {
	p.t.Helper()
	return p.script(fmt.Sprintf(textsOf, selector))
}

// shows waits until an element has that text. The page may be loaded again meanwhile.
func (p *page) shows(selector, text string) {
	p.t.Helper()
	require.Eventually(p.t, func() bool {
		var shown string
		return chromedp.Run(p.ctx, chromedp.Evaluate(fmt.Sprintf(textsOf, selector), &shown)) == nil && strings.Contains(shown, text)
	}, 3*time.Minute, 100*time.Millisecond, "%s shows no %q", selector, text)
}

// Aims and clicks in one step, because a part of the page that loads later moves the element.
const clickIfUncovered = `((element) => {
	if (!element?.getClientRects().length) return false;
	element.scrollIntoView({ block: "center", inline: "center" });
	const box = element.getClientRects()[0],
		clientX = box.x + box.width / 2,
		clientY = box.y + box.height / 2,
		hit = document.elementFromPoint(clientX, clientY);
	if (!element.contains(hit)) return false;
	element.focus();
	hit.dispatchEvent(new MouseEvent("click", { bubbles: true, cancelable: true, clientX, clientY }));
	return true;
})(document.querySelector(%q))`

// click waits until a mouse could hit the element.
func (p *page) click(selector string) {
	p.t.Helper()
	require.Eventually(p.t, func() bool {
		var clicked bool
		return chromedp.Run(p.ctx, chromedp.Evaluate(fmt.Sprintf(clickIfUncovered, selector), &clicked)) == nil && clicked
	}, 3*time.Minute, 20*time.Millisecond, "%s cannot be clicked", selector)
}

func awaited(p *runtime.EvaluateParams) *runtime.EvaluateParams { return p.WithAwaitPromise(true) }

// picture keeps what is seen in the folder that PICTURES names.
func (p *page) picture(name string) {
	p.t.Helper()
	folder := os.Getenv("PICTURES")
	if folder == "" {
		return
	}
	var png []byte
	p.do(chromedp.CaptureScreenshot(&png))
	require.NoError(p.t, os.WriteFile(folder+"/"+name+".png", png, 0o644))
}
