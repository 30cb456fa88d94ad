// The front page that lists the apps.
import { hasThreeHosts, offerThreeWindows, siteOrigins } from "./hosts.mjs";

if (hasThreeHosts(await siteOrigins().catch(() => undefined))) offerThreeWindows();
